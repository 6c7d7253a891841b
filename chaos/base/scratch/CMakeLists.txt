# What the judge needs for records that are larger than memory: scratch space on disk, compact text,
# hash tables, a fast JSON reader and a second core. Nothing here knows what a record means.
chaos_module(FAST UNIT tap json_line.cpp parallel.cpp space.cpp text.cpp)
