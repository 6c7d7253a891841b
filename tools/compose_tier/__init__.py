"""The parts of tools/compose."""
