# The agent that acts for a run on another host or node, and the run's link to it.
chaos_module(UNIT target_kinds channel.cpp kept_agents.cpp launch.cpp link.cpp service.cpp)
