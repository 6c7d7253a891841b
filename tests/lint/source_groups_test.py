"""Sources that could take each other's names are never compiled in one go (tools/source_groups.py).
"""
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
# A name of its own, which cannot get a number: a member is called so too.
OWN = ("namespace {\n\nstd::string quoted(int value) {\n  return row.quoted;\n}\n\n"
       "}  // namespace\n")


class SourceGroups(unittest.TestCase):
    def grouped(self, files):
        """The sources that end in one group, of a target that has all of them."""
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder).resolve()
            (root / "tools").mkdir()
            shutil.copy(ROOT / "tools/source_groups.py", root / "tools")
            for name, text in files.items():
                (root / name).write_text(text)
            sources = [name for name in files if name.endswith(".cpp")]
            (root / "sources.txt").write_text("\t".join([str(root), "target", *sources]) + "\n")
            out = root / "members.cmake"
            subprocess.run([sys.executable, root / "tools/source_groups.py", root / "sources.txt",
                            out], check=True)
            alone = set(re.findall(r'set_source_files_properties\("([^"]+)"', out.read_text()))
            made = [re.findall(r'"(.+\.cpp)"', group.read_text())
                    for group in root.glob("target-*.cpp")]
            self.assertEqual({root / name for group in made for name in group},
                             {pathlib.Path(name) for name in alone}, "compiled once each")
            return made

    def test_together(self):
        self.assertEqual(self.grouped({"a.cpp": OWN, "b.cpp": "int b() { return 1; }\n"}),
                         [["a.cpp", "b.cpp"]])

    def test_two_of_one_name(self):
        self.assertEqual(self.grouped({"a.cpp": OWN, "b.cpp": OWN.replace("int", "long")}), [])

    def test_each_calls_its_own(self):
        own = ("namespace {{\n\nconstexpr int kPart = {0}, kOther = {0};\n\n"
               "int part() {{\n  return kPart + kOther;\n}}\n\n}}  // namespace\n"
               "int {1}() {{ return part(); }}\n")
        files = {"a.cpp": own.format(10, "a"), "b.cpp": own.format(1, "b")}
        self.assertEqual(self.grouped(files), [["a.cpp", "b.cpp"]])
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder)
            (root / "tools").mkdir()
            shutil.copy(ROOT / "tools/source_groups.py", root / "tools")
            for name, text in files.items():
                (root / name).write_text(text)
            (root / "sources.txt").write_text(f"{root}\ttarget\ta.cpp\tb.cpp\n")
            subprocess.run([sys.executable, root / "tools/source_groups.py", root / "sources.txt",
                            root / "members.cmake"], check=True)
            (root / "main.cpp").write_text("int a(), b();\nint main() { return a() + b(); }\n")
            subprocess.run(["c++", "-I", root, "-o", root / "both", root / "main.cpp",
                            *root.glob("target-*.cpp")], check=True)
            self.assertEqual(subprocess.run([root / "both"], check=False).returncode, 22)

    def test_what_cannot_be_mistaken(self):
        alias = "using json = nlohmann::json;\n"
        for other in ("auto b(Row row) { return row.quoted(1) + row->quoted; }\n",
                      "auto b() { return std::quoted(1); }\n"):
            self.assertEqual(len(self.grouped({"a.cpp": OWN, "b.cpp": other})), 1, other)
        same = {"a.cpp": alias + "json a();\n", "b.cpp": alias + "json b();\n"}
        self.assertEqual(len(self.grouped(same)), 1)
        for other in ("using json = other::json;\n", "#include <json.h>\njson b();\n"):
            self.assertEqual(self.grouped({**same, "b.cpp": other}), [], other)
        self.assertEqual(self.grouped({"a.cpp": "#define quoted 1\n",
                                       "b.cpp": "auto b(Row row) { return row.quoted; }\n"}), [])

    def test_another_one_is_called(self):
        self.assertEqual(self.grouped({"a.cpp": OWN, "b.cpp": "auto b() { return quoted(1); }\n"}),
                         [])

    def test_a_header_mentions_it(self):
        header = '#include "inner.h"\n'
        self.assertEqual(self.grouped({"a.cpp": OWN, "b.cpp": '#include "outer.h"\n',
                                       "outer.h": header, "inner.h": "int quoted(char);\n"}), [])

    def test_types_values_and_aliases(self):
        for own in ("struct Part {", "constexpr int Part = 1;", "using Part = int;",
                    "std::map<int, int> Part{", "enum class Part : int {"):
            with self.subTest(own):
                text = f"namespace {{\n\n{own}\n}};\n\n}}  // namespace\nint x = a.Part;\n"
                self.assertEqual(self.grouped({"a.cpp": text, "b.cpp": "Part made();\n"}), [])
        self.assertEqual(self.grouped({"a.cpp": "using outer::Part;\n", "b.cpp": "Part x();\n"}),
                         [])

    def test_an_alias_meets_sources_only(self):
        own = "using outer::Part;\n"
        header = {"a.cpp": own, "b.cpp": '#include "outer.h"\n', "outer.h": "struct Part {\n};\n"}
        self.assertEqual(len(self.grouped(header)), 1)
        for other in ("Part b();\n", "auto b = Part::One;\n"):
            self.assertEqual(self.grouped({**header, "b.cpp": header["b.cpp"] + other}), [], other)

    def test_short_names_of_namespaces(self):
        short = "namespace pb = first::v1;\n"
        self.assertEqual(len(self.grouped({"a.cpp": short, "b.cpp": short + "pb::B b;\n"})), 1)
        for other in ("namespace pb = second::v1;\n", "pb::B b;\n"):
            self.assertEqual(self.grouped({"a.cpp": short, "b.cpp": other}), [], other)

    def test_the_same_words_for_two_types(self):
        own = ("namespace {\n\nstruct Link {\n};\nusing LinkPtr = Link*;\n\n}  // namespace\n"
               "int x = a.LinkPtr;\n")
        self.assertEqual(self.grouped({"a.cpp": own, "b.cpp": own}), [])

    def test_what_a_template_of_a_header_calls(self):
        files = {"a.cpp": OWN, "b.cpp": '#include "box.h"\n'}
        box = "template <class T>\nstruct Box {{\n  {}\n}};\n"
        for member in ("std::string quoted() const;", "const T& quoted();", "Box<T> quoted(int);"):
            self.assertEqual(len(self.grouped({**files, "box.h": box.format(member)})), 1, member)
        for call in ("return quoted(t);", "else quoted(t);", "x = t > quoted(t);",
                     "t >> quoted(t);", "t && quoted(t);", "t * quoted(t);", "T v(quoted(t));",
                     "t <=> quoted(t);"):
            self.assertEqual(self.grouped({**files, "box.h": box.format(call)}), [], call)

    def test_an_alias_reaches_further_than_a_word(self):
        own = "namespace top::check {\nusing lib::sum;\n}\n"
        for header in ("template <class T>\nint g(T t) {\n  return sum(t);\n}\n",
                       "#define ALL \\\n  sum\n"):
            self.assertEqual(self.grouped({"a.cpp": own, "b.cpp": '#include "late.h"\n',
                                           "late.h": header}), [], header)
        for other in ("int b = check::sum(1);\n", "int b = '\"' + sum(1) + '\"';\n"):
            self.assertEqual(self.grouped({"a.cpp": own, "b.cpp": other}), [], other)
        self.assertEqual(len(self.grouped({"a.cpp": own, "b.cpp": "int b = lib::sum(1);\n"})), 1)

    def test_what_no_word_names(self):
        for own in ("using namespace lib;", "enum Bound { kMost = 2 };",
                    "bool operator==(const S&, const S&);"):
            text = f"namespace {{\n\n{own}\n\n}}  // namespace\n"
            self.assertEqual(self.grouped({"a.cpp": text, "b.cpp": ""}), [], own)
        both = "using namespace lib;\n"
        self.assertEqual(len(self.grouped({"a.cpp": both, "b.cpp": both})), 1)

    def test_conditions(self):
        planted = "#ifdef ROULETTE_MUTANTS\nint bug;\n{}#endif\n#include <map>\n"
        self.assertEqual(len(self.grouped({"a.cpp": planted.format(""), "b.cpp": ""})), 1)
        for text in (planted.format("#include <set>\n"), "#ifdef OTHER\n#endif\n"):
            self.assertEqual(self.grouped({"a.cpp": text, "b.cpp": ""}), [], text)

    def test_a_group_has_a_size(self):
        large = "int x;\n" * 12_000
        self.assertEqual(self.grouped({name: large for name in ("a.cpp", "b.cpp", "c.cpp")}),
                         [["a.cpp", "b.cpp"]])

    def test_a_comment_is_no_mention(self):
        self.assertEqual(self.grouped({"a.cpp": OWN, "b.cpp": '// quoted\nauto b = "quoted";\n'}),
                         [["a.cpp", "b.cpp"]])


if __name__ == "__main__":
    unittest.main()
