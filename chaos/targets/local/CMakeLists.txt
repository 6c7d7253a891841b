# Parts that are processes of this machine.
chaos_embed(kCommandSchema command.schema.json)
chaos_embed(kPidFileSchema pid_file.schema.json)
chaos_embed(kSystemdSchema systemd.schema.json)
chaos_module(UNIT target_kinds command.cpp pid_file.cpp systemd.cpp)
