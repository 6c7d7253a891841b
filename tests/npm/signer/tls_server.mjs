// The signer's listening side: TLS 1.3 with certificates of the cluster's own authority, the Hello
// of both sides, then checked messages in the order in which they came.
//
// Invariant: nothing is read from a peer whose certificate does not name a coordinator of this
// cluster, and no message before its Hello fits. What breaks the protocol ends its connection with
// a line in the log and is never answered. Deliberately does not know what messages ask for.
import { X509Certificate, constants } from 'node:crypto';
import { createServer } from 'node:tls';
import { FrameReader, Role, Violation, decode, encode } from './wire.mjs';

const kMajor = 2, kMinor = 0;
const kClientAuth = '1.3.6.1.5.5.7.3.2';
const kPatienceMs = 30_000; // without a whole frame; coordinators ping several times a second
const kMostUnsentBytes = 16 * 1024 * 1024;
const kMostConnections = 64;

// Of the points at which an experiment may stop the process, where they are not the message's name.
const kSubjects = { sign_response: 'partial_signature', sign_refusal: 'refusal' };

const kPeerName = /^URI:roulette:\/\/([a-z0-9-]{1,40})\/([a-z]+)\/(0|[1-9][0-9]{0,4})$/;

// {cluster, role, index} of a certificate that the authority itself issued, or null.
export function nameOf(certificate, authority) {
  const issued = certificate.checkIssued(authority) && certificate.verify(authority.publicKey);
  const found = issued && kPeerName.exec(certificate.subjectAltName ?? '');
  return found && Number(found[3]) <= 0xffff
    ? { cluster: found[1], role: found[2], index: Number(found[3]) } : null;
}

class Connection {
  #socket;
  #log;
  #points;
  #frames = new FrameReader();
  #timer;
  greeted = false;

  constructor(socket, peer, { log, points }) {
    this.#socket = socket;
    this.#log = log;
    this.#points = points;
    this.peer = peer;
    this.name = `${peer.role}-${peer.index}`;
    this.#timer = setTimeout(() => this.close('sent no whole frame for too long'), kPatienceMs);
  }
  // The process may be told to stand still before a byte has left, when a half has, and when all
  // have: then the kernel has them.
  send(name, message) {
    if (!this.#socket.writable) return;
    const points = this.#points;
    const point = `send.${kSubjects[name] ?? name}`;
    const isFirst = name === 'signer_status'; // tells the cluster that this start exists
    if (isFirst) points.passOnce('restore.first_announcement.before');
    points.pass(`${point}.before`);
    let frame = encode(name, message);
    if (points.isArmed(`${point}.during`) && this.#socket.writableLength === 0) {
      const half = frame.length >> 1;
      this.#socket.write(frame.subarray(0, half), (error) => {
        if (!error) points.pass(`${point}.during`);
        this.#socket.uncork();
      });
      this.#socket.cork(); // what follows waits
      frame = frame.subarray(half);
    }
    this.#socket.write(frame, (error) => {
      if (error) return;
      points.pass(`${point}.after`);
      if (isFirst) points.passOnce('restore.first_announcement.after');
    });
    if (this.#socket.writableLength > kMostUnsentBytes) this.close('does not read its answers');
  }
  close(why) {
    if (this.#socket.destroyed) return;
    this.#log(`${this.name}: closed, ${why}`);
    this.#socket.destroy();
  }
  ended() {
    clearTimeout(this.#timer);
  }
  // Each whole message goes to `take` until the connection is closed.
  received(bytes, take) {
    try {
      for (const frame of this.#frames.take(bytes)) {
        this.#timer.refresh();
        const { name, message } = decode(frame);
        take(name, message);
        if (this.#socket.destroyed) return;
      }
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      this.close(`broke the protocol: ${error.message}`);
    }
  }
}

function checkHello(name, hello, peer) {
  if (name !== 'hello') throw new Violation(`${name} before a hello`);
  if (hello.major !== kMajor) throw new Violation(`major version ${hello.major}`);
  if (hello.role !== Role[peer.role] || hello.index !== peer.index) {
    throw new Violation('the hello names somebody else than the certificate');
  }
}

// Lets go of all peers after their last answer. Whoever left first could lose what is under way.
const hangUp = (sockets) => Promise.all([...sockets].map((socket) => new Promise((resolve) => {
  socket.on('close', resolve);
  socket.end();
})));

// `own` is {cluster, id, epoch, ca, cert, key} with PEM texts. `serving` is the promise of who has
// connected(connection), received(connection, name, message) and lost(connection): peers wait for
// it. `log` takes lines for people, `points` is a ControlChannel.
export function createTlsServer(own, serving, { log, points }) {
  const sockets = new Set();
  const authority = new X509Certificate(own.ca);
  const server = createServer({
    ca: own.ca, cert: own.cert, key: own.key, requestCert: true, rejectUnauthorized: true,
    minVersion: 'TLSv1.3', noDelay: true, handshakeTimeout: kPatienceMs,
    secureOptions: constants.SSL_OP_NO_TICKET, // those that node sends all the same resume nothing
  });
  server.maxConnections = kMostConnections;
  server.on('tlsClientError', (error) => log(`a peer was refused: ${error.message}`));
  server.on('secureConnection', async (socket) => {
    socket.on('error', (error) => log(`a connection ended: ${error.message}`));
    const certificate = socket.getPeerX509Certificate();
    const peer = certificate && nameOf(certificate, authority);
    const isCoordinator = peer?.cluster === own.cluster && peer.role === 'coordinator';
    if (!isCoordinator || !certificate.keyUsage?.includes(kClientAuth)) {
      log(`a peer was refused: its certificate names ${certificate?.subjectAltName}`);
      socket.destroy();
      return;
    }
    const signer = await serving;
    if (socket.destroyed) return;
    const connection = new Connection(socket, peer, { log, points });
    sockets.add(socket);
    socket.on('close', () => {
      sockets.delete(socket);
      connection.ended();
      signer.lost(connection);
    });
    connection.send('hello', { major: kMajor, minor: kMinor, role: Role.signer, index: own.id,
                               boot: own.epoch });
    socket.on('data', (bytes) => connection.received(bytes, (name, message) => {
      if (connection.greeted) {
        if (name === 'hello') throw new Violation('a second hello');
        if (!signer.received(connection, name, message)) {
          log(`${connection.name}: ${name} is not for a signer and was dropped`);
        }
        return;
      }
      checkHello(name, message, peer);
      connection.greeted = true;
      signer.connected(connection);
    }));
  });
  return { server, hangUp: () => hangUp(sockets) };
}
