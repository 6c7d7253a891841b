"""signer.py FOLDER --port=PORT: Electrum's daemon on regtest, offline, with JSON-RPC.

It is what `electrum --regtest daemon --offline` starts. That launcher is in a Debian package that
also needs Qt. The credentials are written to FOLDER/cookie.
"""
import pathlib
import sys

from electrum import constants, daemon, util
from electrum.simple_config import SimpleConfig

folder = pathlib.Path(sys.argv[1]).absolute()
folder.mkdir(parents=True, exist_ok=True)
constants.set_regtest()
loop, stop, thread = util.create_and_start_event_loop()
try:
    config = SimpleConfig({"electrum_path": str(folder), "regtest": True, "offline": True,
                           "rpcport": int(sys.argv[2].removeprefix("--port="))})
    (folder / "cookie").write_text(":".join(daemon.get_rpc_credentials(config)))
    daemon.Daemon(config).run_daemon()
finally:
    loop.call_soon_threadsafe(stop.set_result, 1)
    thread.join()
