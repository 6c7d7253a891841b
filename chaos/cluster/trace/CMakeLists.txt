# Exports the withdrawals of a run as OpenTelemetry traces.
chaos_module(otlp.cpp)
