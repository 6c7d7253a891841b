add_library(roulette_bitcoin STATIC
  address.cpp
  base58.cpp
  chain_facts.cpp
  fees.cpp
  order_address.cpp
  payment_uri.cpp
  script.cpp
  sighash.cpp
  spend.cpp
  transaction.cpp)
target_link_libraries(roulette_bitcoin PUBLIC roulette_base PRIVATE roulette_crypto)
