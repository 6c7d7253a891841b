# Exports the withdrawals of a run as OpenTelemetry traces.
chaos_module(UNIT cluster_operation otlp.cpp)
