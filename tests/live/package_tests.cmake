# The product as a Debian package, installed where no checkout is.
# By hand: package_test.py Package.test_clone, which builds a clone first.
tool_test(NAME "the programs pack as a Debian package" TIMEOUT 120 SETUP package
  COMMAND package_test.py Package.test_packed)
tool_test(NAME "the package is installed and set up, and its removal leaves nothing" TIMEOUT 100
  NEEDS package COMMAND package_test.py Package.test_set_up)
tool_test(NAME "installed without a checkout it runs an experiment, and leaves only the runs"
  TIMEOUT 200 NEEDS package SLOW COMMAND package_test.py Package.test_installed)
tool_test(NAME "under systemd a port in use is tried for ever, a wrong file once" TIMEOUT 150
  NEEDS package SLOW COMMAND units_test.py Units.test_systemd)
tool_test(NAME "under systemd a signer that was killed comes back and signs" TIMEOUT 150
  NEEDS package COMMAND units_test.py Units.test_killed_signer_signs)
tool_test(NAME "the demo shows the double payment and its fix, and leaves only its runs" TIMEOUT 150
  COMMAND demo_test.py Demo.test_demo)
tool_test(NAME "the demo starts nothing if bitcoind cannot be fetched" TIMEOUT 30
  COMMAND demo_test.py Demo.test_failed_download)
tool_test(NAME "examples copies into a new folder only" TIMEOUT 30
  COMMAND demo_test.py Demo.test_examples)
tool_test(NAME "no program loads a library from the working folder" TIMEOUT 30
  COMMAND demo_test.py Demo.test_library_in_working_folder)
tool_test(NAME "doctor names the kernel that each feature needs" TIMEOUT 30
  COMMAND demo_test.py Demo.test_kernel)
