# The kinds of fault that belong to no plug-in, and how any kind is registered.
chaos_module(UNIT experiment client_faults.cpp data_loss.cpp delay.cpp error_answer.cpp kill.cpp
  lose_message.cpp network_faults.cpp overtake.cpp pause.cpp pod_removal.cpp power_loss.cpp
  fill_disk.cpp registration.cpp rolling_restart.cpp slow_cpu.cpp terminate.cpp)
