// The relay of the signer group: node relay.mjs PORT
//
// Member N connects to ws://127.0.0.1:PORT/N. The relay passes each JSON message to the member in
// `to`, or without `to` to all others. It stores nothing: an absent member misses the message.
import { createServer } from "node:http";
import { WebSocketServer } from "../../npm/node_modules/ws/wrapper.mjs";

const members = new Map();
const server = createServer((_, response) => response.end("{}"));
new WebSocketServer({ server }).on("connection", (socket, request) => {
  const member = Number(request.url.slice(1));
  members.get(member)?.terminate();
  members.set(member, socket);
  socket.on("error", (error) => console.error(error.message)).on("message", (bytes) => {
    if (members.get(member) !== socket) return;
    const { to } = JSON.parse(bytes);
    for (const [other, link] of members) {
      if (to ? other === to : other !== member) link.send(bytes, { binary: false });
    }
  });
});
server.listen(Number(process.argv[2]), "127.0.0.1");
