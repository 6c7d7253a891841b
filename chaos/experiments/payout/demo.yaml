# What `roulette demo` runs twice: one kill of the example payout service, just after a broadcast.
#   roulette run FILE                          ends in `fail`: an order is paid twice
#   roulette run FILE --var variant=careful    the corrected service passes
# The node and the service write their files into the working folder.
title: A payout service is killed just after a broadcast
description: The client gets no response and retries with the same id. The order must be paid once.
configuration: {variant: careless, service_port: 28080, rpc_port: 28500, node_port: 28443}
chain: {rpc: "http://127.0.0.1:${rpc_port}", node: {port: "${node_port}"}, hold_blocks_s: 2}
parts:
  payout:
    # $ROULETTE_EXPERIMENTS is the folder of the shipped experiments.
    command: [sh, -c, 'exec python3 -I "$ROULETTE_EXPERIMENTS/payout/payout_service.py" ${variant} --port ${service_port}
      --node 127.0.0.1:${rpc_port} --cookie regtest-node/regtest/.cookie --books ${variant}.sqlite']
    ready: {http: "http://127.0.0.1:${service_port}/payouts/unknown", status: 404}
payment:
  request: {url: "http://127.0.0.1:${service_port}/payouts", body: {id: "{id}", to: "{address}", btc: "{amount_btc}"}}
  status: {url: "/payouts/{id}", paid: {/state: done}}
  paid_within_s: 10
workload: {clients: 2, rate_per_s: 0, duration_s: 6, undisturbed_s: 2, think_ms: 300}
faults:
  # The node has accepted the transaction, but the service has not received the response.
  - {target: {part: payout}, trigger: {point: node-rpc.sendrawtransaction.answer.before, occurrence: 2}, signal: SIGKILL}
