"""The limits on files and functions count neither comments nor docstrings, and all other lines."""

import pytest

from code_lines import find_uncounted_lines

# A line that begins with "-" does not count. The first two columns are not part of the source.
C = r"""
- /* A comment
-
-    with a blank line. */
  #include <stdio.h> /* begins beside code
-                       and ends alone */
  #define TWICE(x) \
      (2 * (x))

  int f(int *p)
  {
-     // It's a comment.
      puts("\" /*");
      *p = '"';
-     /* one */ /* two */
      /* before code */ return 0;
  }
"""
PYTHON = '''
- """A module.
-
- More."""
- # It's a comment.
  TEXT = """
  # no comment
  """

  class Example:
-     "A class."
      async def method(self):  # beside code
-         r"""A method."""
          """No docstring."""
      def beside_the_head(self): """Text."""
      def beside_the_body(self):
          """Text."""; return 1
'''
JAVASCRIPT = r"""
- /**
-  * @param {string} text
-  */
  const pattern = /[/*`"]/;
  const half = width / 2
    * height; // beside code
- // It's a comment.

  const page = `${half ? `//` : "/*"}
    // no comment
    /* nor this */
  `;
- /* The end. */
"""
CSS = """
- /* It's a
-    comment. */
  * { content: "/*"; }

  #name { /* beside code */
-   /* inside a rule */
    color: red
      !important;
  }
"""
EXAMPLES = {".c": C, ".h": C, ".py": PYTHON, ".js": JAVASCRIPT, ".css": CSS}


@pytest.mark.parametrize("suffix", EXAMPLES)
def test_only_comments_and_docstrings_are_left_out(suffix):
    lines = EXAMPLES[suffix].split("\n")
    source = "\n".join(line[2:] for line in lines)
    expected = {number for number, line in enumerate(lines, 1) if line.startswith("-")}
    assert find_uncounted_lines(source, suffix) == expected
