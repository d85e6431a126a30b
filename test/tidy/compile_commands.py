#!/usr/bin/env python3
"""compile_commands.py FILE... -- COMPILER FLAG...: print the compilation database of the files."""
import json
import os
import sys

split = sys.argv.index('--')
files, command = sys.argv[1:split], sys.argv[split + 1:]
entries = [{'directory': os.getcwd(), 'file': file, 'arguments': [*command, '-c', file]} for file in files]
print(json.dumps(entries, indent=1))
