# Fuzz targets for every decoder. The default build runs them on their seeds; the presets `fuzz` and
# `asan` link libFuzzer, for tools/fuzz.
add_library(roulette_tap_conversations STATIC mysql_conversations.cpp tap_conversations.cpp)
target_link_libraries(roulette_tap_conversations PUBLIC roulette_base)
add_library(roulette_dkls_targets STATIC dkls_targets.cpp)
target_link_libraries(roulette_dkls_targets PUBLIC roulette_dkls_parties)
add_library(roulette_fuzz_targets STATIC tap_targets.cpp wire_targets.cpp text_targets.cpp
  record_targets.cpp answer_targets.cpp)
target_link_libraries(roulette_fuzz_targets PUBLIC roulette_wire roulette_signer_core
  roulette_ledger_core roulette_ledger_log roulette_chaos roulette_coordinator_api
  roulette_group_file roulette_clients_file roulette_tap_conversations roulette_runtime
  roulette_dkls_targets roulette_soft_ecdsa)
roulette_test(NAME test_fuzz TIER unit SOURCES fuzz_test.cpp LINK roulette_fuzz_targets)

# In every build, test_fuzz runs the parsers of other programs' bytes under ASan and UBSan. They are
# compiled a second time, and their objects stand before the libraries' in the link.
if(NOT ROULETTE_SANITIZE)
  set(parsers
    chaos/evidence/ustar.cpp
    chaos/base/attestation/dsse.cpp
    chaos/base/attestation/key_file.cpp
    chaos/base/attestation/operator_key.cpp
    chaos/base/attestation/time_token.cpp
    chaos/base/files/file_reader.cpp
    chaos/base/request/web_address.cpp
    chaos/base/scratch/json_line.cpp
    chaos/base/signature/certificates.cpp
    chaos/base/signature/containers.cpp
    chaos/base/signature/ecdsa_form.cpp
    chaos/base/signature/encodings.cpp
    chaos/base/signature/key_forms.cpp
    chaos/base/signature/public_key.cpp
    chaos/base/signature/read_signature.cpp
    chaos/base/signature/signature_json.cpp
    chaos/base/text/secret_text.cpp
    chaos/tap/http2_protocol.cpp
    chaos/tap/http_errors.cpp
    chaos/tap/http_framer.cpp
    chaos/tap/http_protocol.cpp
    chaos/tap/message_names.cpp
    chaos/tap/mysql_packet.cpp
    chaos/tap/mysql_protocol.cpp
    chaos/tap/mysql_response.cpp
    chaos/tap/postgres_protocol.cpp
    chaos/tap/nats_protocol.cpp
    chaos/tap/redis_protocol.cpp
    chaos/tap/resp_reader.cpp
    chaos/tap/rpc_message.cpp
    chaos/tap/socket_io.cpp
    chaos/tap/sql_statement.cpp
    chaos/tap/tap_protocol.cpp
    chaos/tap/tls_protocol.cpp
    chaos/tap/websocket_protocol.cpp
    chaos/targets/system/carry/name_rules.cpp
    chaos/targets/system/process/engine_container.cpp
    chaos/workload/client/response_error.cpp
    chaos/workload/client/service_json.cpp
    common/base/base64.cpp
    common/base/bytes.cpp
    common/base/saved_text.cpp
    common/base/utf8.cpp
    common/bitcoin/address.cpp
    common/bitcoin/base58.cpp
    common/bitcoin/chain_facts.cpp
    common/bitcoin/payment_uri.cpp
    common/bitcoin/script.cpp
    common/bitcoin/transaction.cpp
    common/etcd/gateway_messages.cpp
    common/runtime/http_url.cpp
    common/wire/ceremony_codec.cpp
    common/wire/codec.cpp
    common/wire/commands.cpp
    common/wire/idempotency_key.cpp
    coordinator/app/api.cpp
    ledger/log/etcd_messages.cpp)
  list(TRANSFORM parsers PREPEND ${CMAKE_SOURCE_DIR}/)
  find_package(simdjson REQUIRED)
  add_library(sanitized_parsers STATIC ${parsers})
  target_link_libraries(sanitized_parsers PRIVATE roulette_flags roulette_etcd_proto
    roulette_wire_proto simdjson::simdjson)
  foreach(target sanitized_parsers roulette_fuzz_targets)
    target_compile_options(${target} PRIVATE -O0 -g1 -fsanitize=address,undefined
      -fno-sanitize-recover=all -D_GLIBCXX_ASSERTIONS)
  endforeach()
  target_sources(test_fuzz PRIVATE $<TARGET_OBJECTS:sanitized_parsers>)
  # A library's object holds a group of sources, and the first definition of each function counts.
  # GCC 12's ASan can fail to start in a position-independent program, where the kernel has 32 bits
  # of address randomisation.
  target_link_options(test_fuzz PRIVATE -fsanitize=address,undefined -no-pie
    LINKER:--allow-multiple-definition)
endif()

if(ROULETTE_FUZZ)
  add_executable(fuzz fuzz_main.cpp)
  target_link_libraries(fuzz PRIVATE roulette_fuzz_targets)
  target_link_options(fuzz PRIVATE -fsanitize=fuzzer)
endif()
