"""The versions of rules and views that this file knows, and the files that mark a kind of bundle.
"""
# docs/audit/evidence.md lists what each version changed. A verdict.json of the first names none.
FIRST_RULES, CURRENT_RULES = 1, 5
VIEWS_NUMBER = 7  # of the views and the wording that belong to these rules
VERDICTS = ("pass", "fail", "inconclusive")
EXPLORATION = "explore.json"
CEREMONIES = "ceremonies.json"
