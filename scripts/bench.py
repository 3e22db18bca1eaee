#!/usr/bin/env python3
"""Measures Quokka and Apache Kafka on this machine. See --help and docs/reference/benchmarks.md."""

import sys

if __name__ == "__main__":
    sys.dont_write_bytecode = True  # keeps __pycache__ out of the source tree
    from benchmark.command_line import main

    main()
