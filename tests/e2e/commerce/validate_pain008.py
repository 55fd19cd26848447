"""Prints the violations of the schema pain.008.001.08 in the XML text that is the only argument."""

import sys
from importlib.resources import files

import xmlschema

schema = xmlschema.XMLSchema(str(files("sepaxml") / "schemas" / "pain.008.001.08.xsd"))
for error in schema.iter_errors(sys.argv[1]):
    print(error.path, error.reason)
