"""Have a regtest node accept and mine P2WPKH spends that the threshold ECDSA library signed.

dkls_driver also verifies each signature with libsecp256k1 and OpenSSL. The defaults make 3,000
signatures; the test suite asks for a few.
"""
import argparse
import subprocess

from ports import free_ports
from run_tool import PATIENCE, ROOT, NodeRpc, fresh_runs, program, wait_for

CHAIN_LENGTH = 20  # of unconfirmed transactions; the node allows 25


def answers(node: NodeRpc) -> bool:
    try:
        return node.call("getblockcount") is not None
    except OSError:
        return False


def mine(node: NodeRpc, blocks: int = 1, script: str = "51") -> list[dict]:
    """The transactions of the first new block."""
    hashes = node.call("generatetodescriptor", blocks, f"raw({script})")
    return node.call("getblock", hashes[0], 2)["tx"]


def check_wrong_signature_is_refused(node: NodeRpc, spend: str) -> None:
    signature = node.call("decoderawtransaction", spend)["vin"][0]["txinwitness"][0]
    wrong = bytearray.fromhex(signature)
    wrong[-2] ^= 1
    [result] = node.call("testmempoolaccept", [spend.replace(signature, wrong.hex())])
    assert not result["allowed"] and "script-verify" in result["reject-reason"], result


def mined_signatures(node: NodeRpc, command: list[str]) -> int:
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as driver:
        script = driver.stdout.readline().strip()
        assert script.startswith("0014"), f"{command} printed no P2WPKH script"
        [coinbase] = mine(node, 101, script)
        amount_sat = round(coinbase["vout"][0]["value"] * 10**8)
        spends = driver.communicate(f"{coinbase['txid']} {amount_sat}\n")[0].split()
    assert driver.returncode == 0, f"{command} exited with {driver.returncode}"
    check_wrong_signature_is_refused(node, spends[0])
    mined = 0
    for first in range(0, len(spends), CHAIN_LENGTH):
        for spend in spends[first:first + CHAIN_LENGTH]:
            node.call("sendrawtransaction", spend)
        mined += sum(len(transaction["vin"]) for transaction in mine(node)[1:])
    return mined


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--driver", default=str(ROOT / "build/release/tests/dkls_driver"))
    parser.add_argument("--signatures", type=int, default=600, help="per group (default: 600)")
    parser.add_argument("groups", nargs="*", metavar="T-of-N",
                        default=["2-of-2", "2-of-3", "3-of-4", "3-of-5", "4-of-7"])
    options = parser.parse_args()
    folder = fresh_runs("dkls-spends")
    [port] = free_ports(1)
    process = subprocess.Popen(
        [*program("bitcoind"), "-regtest", f"-datadir={folder}", "-listen=0", "-connect=0",
         "-dnsseed=0", "-disablewallet", "-corepolicy", f"-rpcport={port}", "-printtoconsole=0"])
    try:
        node = NodeRpc(f"http://127.0.0.1:{port}", folder / "regtest/.cookie")
        wait_for(lambda: answers(node), 30, "the node answers")
        for group in options.groups:
            mined = mined_signatures(
                node, [options.driver, "spend", *group.split("-of-"), str(options.signatures)])
            assert mined == options.signatures, f"{group}: only {mined} signatures were mined"
            print(f"{group}: {mined} signatures accepted and mined", flush=True)
    finally:
        process.terminate()
        process.wait(60 * PATIENCE)


if __name__ == "__main__":
    main()
