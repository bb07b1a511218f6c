"""Grading a class: handed-in notebooks, their code in limited processes, and the table of grades."""
