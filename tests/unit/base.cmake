# common/base, common/bitcoin and the codec of common/wire.
roulette_test(NAME test_common TIER unit
  SOURCES result_test.cpp wire_key_test.cpp bitcoin_transaction_test.cpp bitcoin_sighash_test.cpp
    bitcoin_address_test.cpp bitcoin_chain_test.cpp bitcoin_payment_uri_test.cpp base_test.cpp
    base_text_test.cpp json_test.cpp wire_codec_test.cpp
  LINK roulette_wire roulette_json)
