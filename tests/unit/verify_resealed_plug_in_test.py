#!/usr/bin/env python3
"""`verify` on a changed and resealed exploration with the fault of tests/plugins/toy_fault.cpp.

  verify_resealed_plug_in_test.py ROULETTE_TOY [TEST ...]
"""
import sys
import unittest

import verify_resealed_test


class PlugInCells(verify_resealed_test.DoctoredExploration):
    def test_an_untried_cell_that_is_removed(self) -> None:
        self.change_file("explore", also=["stutter"])
        cell = {**self.cells["(any time)/SIGSTOP/signer"], "id": "(any time)/stutter/signer",
                "fault": "stutter", "status": "not-tried", "run": "", "rule": 0, "faults": [
                    {"do": "stutter", "for_ms": 500, "pauses": 3, "target": {"part": "signer"}}]}
        self.stated["cells"].append(cell)
        self.stated["verdict"] = "inconclusive"
        self.bundle(0)
        self.stated["cells"].remove(cell)
        self.stated["verdict"] = "pass"
        self.refused(self.doctored(), "no cell has stutter for signer at any time")


if __name__ == "__main__":
    verify_resealed_test.ROULETTE = sys.argv.pop(1)
    unittest.main()
