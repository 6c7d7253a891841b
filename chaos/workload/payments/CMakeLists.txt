# The payment workload, on a user's own system.
chaos_module(block_hold.cpp chain_fault_queue.cpp kept_chain.cpp node_controls.cpp node_fault.cpp
  node_rpc.cpp open_orders.cpp order_outcomes.cpp payment_answer.cpp payment_plan.cpp recorder.cpp
  regtest_chain.cpp service_payer.cpp system_payments.cpp which_node.cpp)
