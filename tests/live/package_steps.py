"""What a user does with an installed product, from an empty folder: a shipped experiment to its
verdict, its report, its bundle, and the bundle checked by the tool and by Python alone.

Runs where there is no checkout, so it takes nothing from the other tests.

  package_steps.py PREFIX [--no-run]     in the working folder; `roulette` is found by PATH

With --no-run it stops before the experiment.
"""
import json
import pathlib
import re
import shutil
import subprocess
import sys


def call(*words, status=0):
    done = subprocess.run([str(word) for word in words], text=True, capture_output=True,
                          stdin=subprocess.DEVNULL, timeout=900, check=False)
    assert done.returncode in (status if isinstance(status, tuple) else (status,)), \
        (words, done.returncode, done.stdout, done.stderr)
    return done.stdout


def check_findings(prefix):
    """The doctor names what is used, and it is what was installed."""
    report = json.loads(call("roulette", "doctor", "--json"))
    found = {one["what"]: one for one in report["findings"]}
    assert report["ready"], report
    assert found["roulette-*"]["detail"] == f"{prefix}/lib/roulette", found
    library = found["libsecp256k1"]["detail"]
    assert re.fullmatch(rf"built with [0-9.]\S* \({re.escape(prefix)}/lib/roulette/lib/.*\)",
                        library) or "/usr/lib/" in library, library
    assert found["experiments"]["detail"] == f"{prefix}/share/roulette/experiments", found
    for program in ("etcd", "bitcoind"):
        assert "roulette/deps/" in found[program]["detail"], found
        assert "ersion" in found[program]["detail"], found
    return pathlib.Path(found["experiments"]["detail"])


def main(prefix, flags):
    assert pathlib.Path(shutil.which("roulette")).resolve() == \
        pathlib.Path(prefix, "lib/roulette/roulette"), shutil.which("roulette")
    experiments = check_findings(prefix)
    made = call("roulette", "init", "mine.yaml")
    next_words = re.search("next: (.*)", made).group(1)
    call("sh", "-c", next_words)
    if "--no-run" in flags:
        return

    # A slow machine may not reach the experiment's floor of payments: no pass, and a verdict.
    verdict = json.loads(call("roulette", "run", "--json", experiments / "journal-lost.yaml",
                              status=(0, 2)))
    assert verdict["verdict"] in ("pass", "inconclusive"), verdict
    run, = pathlib.Path("runs").iterdir()
    page = pathlib.Path(call("roulette", "report", run).strip())
    assert "<svg" in page.read_text()
    call("roulette", "key", "new")
    bundle = pathlib.Path(call("roulette", "bundle", run).strip())
    trust = re.search("SHA256:[0-9a-f]{64}", call("roulette", "key", "show")).group()
    call("roulette", "verify", bundle, "--trust", trust)
    said = call(f"{prefix}/share/roulette/verify_bundle.py", bundle, "--trust", trust)
    assert f"verdict stated: {verdict['verdict']}; money rules violated: 0" in said, said
    print(f"installed in {prefix}: {verdict['verdict']}, {bundle.stat().st_size >> 20} MiB bundled")


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2:])
