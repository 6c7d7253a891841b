"""The parts of tools/hunt."""
