# What users give to the tool: other tools' files, what runs here, YAML, flags and the environment.
tool_test(NAME "import keeps the order and the targets of shell commands" TIMEOUT 60
  COMMAND import_test.py Import.test_commands)
tool_test(NAME "import follows the Chaos Toolkit's pauses and background actions" TIMEOUT 60
  COMMAND import_test.py Import.test_chaos_toolkit)
tool_test(NAME "import maps a Chaos Mesh selector exactly or refuses it" TIMEOUT 60
  COMMAND import_test.py Import.test_chaos_mesh)
tool_test(NAME "import maps Litmus experiments in their order or refuses them" TIMEOUT 60
  COMMAND import_test.py Import.test_litmus)
tool_test(NAME "import neither prints nor writes a secret" TIMEOUT 60
  COMMAND import_test.py Import.test_secrets)
tool_test(NAME "discover neither prints nor writes a secret" TIMEOUT 60
  COMMAND discover_test.py Discover.test_secrets)
tool_test(NAME "discover explains its guesses, and takes no database for the service" TIMEOUT 60
  COMMAND discover_test.py Guesses)
tool_test(NAME "discover reads bitcoin.conf as bitcoind does" TIMEOUT 60
  COMMAND discover_test.py Discover.test_bitcoin_conf)
tool_test(NAME "a variable is filled in or refused, and never sent as it is" TIMEOUT 60
  COMMAND input_test.py Input.test_variables)
tool_test(NAME "YAML that would be misread is refused by its line" TIMEOUT 60
  COMMAND input_test.py Input.test_yaml)
tool_test(NAME "a file in UTF-16 is read like the same file in UTF-8" TIMEOUT 60
  COMMAND input_test.py Input.test_utf16)
tool_test(NAME "an error in an experiment file does not show a secret" TIMEOUT 60
  COMMAND input_test.py Input.test_secrets)
tool_test(NAME "an empty value of any flag is refused" TIMEOUT 60
  SLOW COMMAND input_test.py Input.test_flags)
tool_test(NAME "an empty environment variable counts as not set" TIMEOUT 60
  COMMAND input_test.py Input.test_empty_variables)
tool_test(NAME "desktop metadata files are no experiments and no bundles" TIMEOUT 60
  COMMAND input_test.py Input.test_desktop_files)
tool_test(NAME "control characters in users' text are printed as escapes" TIMEOUT 60
  COMMAND input_test.py Input.test_terminal)
