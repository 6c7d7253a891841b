"""The service of tests/known_bugs/balances, which keeps an `overdraw` from ending.

From the first fault of a stopped_run.py on, it answers no order until the file `released` exists.
"""
import pathlib
import runpy
import time

import payout_kit

HERE = pathlib.Path()
serve = payout_kit.serve


def is_holding():
    logs = HERE.glob("stopped/*/work/tool-0.events.ndjson")
    return not (HERE / "released").exists() and any(b'"moment":"sent"' in log.read_bytes()
                                                    for log in logs)


def serve_and_hold(port, accept, *more, **options):
    def accept_later(*order):
        while is_holding():
            (HERE / "holding").touch()
            time.sleep(0.05)
        return accept(*order)
    serve(port, accept_later, *more, **options)


payout_kit.serve = serve_and_hold
runpy.run_path("tests/known_bugs/balances/service.py", run_name="__main__")
