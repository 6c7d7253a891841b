#!/usr/bin/env bash
# rabbitmq.sh FOLDER PORT ERLANG_PORT: one small RabbitMQ node, in the foreground.
#
# The broker's data is in FOLDER/data, and its settings are beside that. It has no peers, so a stub
# takes the place of Erlang's port mapper, which would stay behind as a daemon.
set -euo pipefail
mkdir -p "$1/data"
folder=$(realpath "$1")
export PATH=$PWD/build/servers/bin:$PATH HOME=$folder

if [ ! -f "$folder/no_epmd.beam" ]; then
  cat >"$folder/no_epmd.erl" <<'END'
-module(no_epmd).
-export([start_link/0, names/1, register_node/2, register_node/3, port_please/2, port_please/3]).
start_link() -> ignore.
names(_Host) -> {ok, []}.
register_node(_Name, _Port) -> {ok, 1}.
register_node(Name, Port, _Driver) -> register_node(Name, Port).
port_please(_Name, _Host) -> {port, list_to_integer(os:getenv("RABBITMQ_DIST_PORT")), 6}.
port_please(Name, Host, _Timeout) -> port_please(Name, Host).
END
  erlc -o "$folder" "$folder/no_epmd.erl"
fi
echo '[].' >"$folder/enabled_plugins"
printf '%s\n' "listeners.tcp.1 = 127.0.0.1:$2" 'distribution.listener.interface = 127.0.0.1' \
  'log.console = true' 'log.console.level = warning' 'log.file = false' >"$folder/rabbitmq.conf"
printf '%s\n' '{lookup, [file]}.' '{host, {127,0,0,1}, ["localhost"]}.' >"$folder/inetrc"

export ERL_FLAGS="-pa \"$folder\" -start_epmd false -epmd_module no_epmd"
ERL_FLAGS+=" -kernel inet_dist_use_interface {127,0,0,1}"
export ERL_INETRC=$folder/inetrc ERL_CRASH_DUMP_SECONDS=0 ERL_MAX_PORTS=1024
export RABBITMQ_NODENAME=rabbit@localhost RABBITMQ_DIST_PORT=$3
export RABBITMQ_CONFIG_FILE=$folder/rabbitmq.conf RABBITMQ_CONF_ENV_FILE=$folder/rabbitmq-env.conf
export RABBITMQ_ENABLED_PLUGINS_FILE=$folder/enabled_plugins RABBITMQ_PID_FILE=$folder/pid
export RABBITMQ_MNESIA_BASE=$folder/data RABBITMQ_LOG_BASE=$folder/log
export RABBITMQ_PLUGINS_EXPAND_DIR=$folder/plugins
export RABBITMQ_SERVER_ERL_ARGS='+S 1:1 +SDcpu 1:1 +SDio 2 +sbwt none +sbwtdcpu none +sbwtdio none'
# One step of the start bypasses the stub. This answers it, so that it calls no port mapper.
export RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="-erl_epmd_port $3" ERL_EPMD_PORT=$3
# The queues take no checkpoints or snapshots, so a power loss meets only their logs.
RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS+=" -rabbit quorum_min_checkpoint_interval 100000000"
RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS+=" -rabbit quorum_snapshot_interval 100000000"

# RabbitMQ syncs a quorum queue's messages, but not all files that it needs to start again. On a
# real machine those reach the disk soon after the start, so they are synced once the port is open.
(
  until (: <>"/dev/tcp/127.0.0.1/$2") 2>/dev/null; do
    [ -d "/proc/$$" ] || exit
    sleep 0.2
  done
  find "$folder/data" -exec sync {} +
) &
# A queue that is declared later syncs its settings, but not the rename that puts them in place.
for written in "$folder"/data/*/quorum/*/*/config.tmp; do
  if [ -s "$written" ] && [ ! -e "${written%.tmp}" ]; then mv "$written" "${written%.tmp}"; fi
done
exec rabbitmq-server
