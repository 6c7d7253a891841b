"""The versions of rules and views that this file knows, and the files that mark a kind of bundle.
"""
# docs/audit/evidence.md lists what each version changed. A verdict.json of the first names none.
FIRST_RULES, NONCE_RULES, CLAIM_RULES, CURRENT_RULES = 1, 3, 4, 5
OLDEST_WORDING = {1: 1, 2: 2, 3: 2, 4: 6, 5: 7}  # by the version of the rules
RECORDED_UNDER = {2: 1, 3: 2, 4: 4}  # version of journal.json -> the oldest rules that may judge it
VIEWS_NUMBER = 7  # those are the names of this number and of all before it
SINCE_RULES_2 = {"rules", "wording", "findings", "violation_counts", "coverage", "outages",
                 "unanswered"}
SINCE_CLAIM_RULES = {"claims", "strength"}
SINCE_JOURNAL_4 = {"problems_after_stop", "stopped_by"}
EXPLORATION = "explore.json"
CEREMONIES = "ceremonies.json"
