"""Short runs that combine many settings of a model, and the record that holds their results in place.

Fingerprints vary one setting at a time. A model's combinations.txt holds runs that combine options, faults
and tables, and some refused settings. Most were selected from random ones for the branches of the C code that
they reach. A line has the setting, and a checksum each of the messages, metrics, tables, scene, closed forms
and estimated steps. A checksum tolerates rounding up to one part in 10^6. A failure prints the call of its
case; run it before and after your change to see the numbers.

A setting can have three keys that are not parameters:

- `"seed": 7` replaces the seed 1.
- `"search": {"crashes": 1, "states_max": 100}` searches the model's schedules in place of a run, and then
  follows a random one. The checksums cover the counts of states, the traces, and the description of each
  possible step.
- `"neighbours": {"nodes": [1, 2], "timeout": [null]}` makes each of these changes alone, and runs nothing.
  The checksums cover refusals, warnings, guarantees, closed forms and estimated steps. A difference here
  needs no row in the changelog.

After a change, `make fingerprints` does the following:

- It extends the checksums to a new metric, table or column, and adds those of a line that you have appended
  with only a setting.
- It draws cases for a new model, and up to three for a new parameter or choice, starting from
  conditions.toml. For a parameter that is a table, append a case yourself.
- It records another scene, warning, refusal or estimate, and a closed form that holds more often.
- It records other metrics, tables or closed forms, and a setting that no longer runs, only once the
  changelog names the model.
"""
