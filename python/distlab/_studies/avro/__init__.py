"""Compatibility of Avro schemas: which registry modes accept them, and who upgrades first."""
