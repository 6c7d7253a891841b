# The payment workload, on a user's own system. Its checkers, in judge/, are pure.
chaos_embed(kPaymentSchema schema.json)
chaos_module(answer_hold.cpp block_hold.cpp broadcast_log.cpp chain_fault_queue.cpp chain_faults.cpp
  bitcoin_node.cpp driver/chain_driver.cpp driver/driver_keys.cpp driver/driver_node.cpp
  driver/listed_orders.cpp
  customers/balance.cpp customers/balance_rules.cpp customers/customer_checks.cpp
  customers/customer_client.cpp customers/customer_plan.cpp customers/customers.cpp
  customers/overdraw.cpp customers/series_customers.cpp customers/wording_customers.cpp
  funding.cpp kept_chain.cpp late_payments.cpp node_controls.cpp node_facts.cpp node_fault.cpp
  node_rpc.cpp open_orders.cpp order_outcomes.cpp orphaned_payments.cpp own_node_checks.cpp
  own_node_plan.cpp
  payment_answer.cpp payment_plan.cpp plug_in.cpp recorder.cpp mined_chain.cpp series_coins.cpp
  series_nonces.cpp series_orders.cpp service_payer.cpp sightings.cpp system_payments.cpp
  wallet_addresses.cpp which_node.cpp explore/broadcasts.cpp explore/payment_cells.cpp
  explore/payment_follower.cpp judge/service_claims.cpp judge/coin_claims.cpp
  judge/earlier_orders.cpp
  judge/payment_clock.cpp judge/payment_timelines.cpp judge/system_checkers.cpp
  judge/system_coverage.cpp judge/system_display.cpp judge/system_records.cpp
  judge/nonce_claims.cpp judge/payment_cause.cpp judge/payment_records.cpp judge/spends.cpp
  judge/order_claims.cpp judge/payment_facts.cpp judge/payment_headline.cpp judge/transactions.cpp
  judge/wording_system.cpp judge/amount.cpp judge/chain_listing.cpp judge/listed_chain.cpp)
