# Series of runs made from one file, and their combined result.
chaos_module(compare_strategy.cpp copy_capacity.cpp copy_folders.cpp copy_runner.cpp
  described_stack.cpp dry_run.cpp escalate_strategy.cpp first_connections.cpp one_run.cpp
  planned.cpp progress.cpp repeat_strategy.cpp strategy.cpp verdict_text.cpp)
