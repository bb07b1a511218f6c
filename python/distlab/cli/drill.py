"""`distlab drill`: play an incident at a prompt, from a script or with a policy; or compute its checklist."""

from __future__ import annotations

import argparse
import contextlib
import sys
from pathlib import Path
from typing import TYPE_CHECKING, Any

from distlab._base import files, user_module
from distlab._base.checks import nearest
from distlab._drills import page, score
from distlab._drills.checklist import drill_checklist
from distlab._drills.drill import Drill
from distlab._drills.incident import UNKNOWN, checked, drawn_playbooks, playbooks
from distlab.cli import drill_prompt
from distlab.cli.terminal import (
    EXIT_DONE,
    PROG,
    Mistake,
    Parser,
    _complain,
    reserve_outputs,
    write_json,
    write_rows,
)

if TYPE_CHECKING:
    from distlab._drills.checklist import DrillChecklist
    from distlab._drills.report import DrillReport
    from distlab._drills.score import PolicyScore

EXAMPLES = f"""examples:
  {PROG} drill partition --seed 3
  {PROG} drill partition --seed 3 --script moves.txt --format json
  {PROG} drill partition --policy triage.py --drills 100
  {PROG} drill partition --checklist --html checklist.html

commands at the prompt and in a script:
{drill_prompt.HELP}"""
FILE_MAX = 1_000_000  # characters of a script or policy


def _parser() -> Parser:
    parser = Parser(
        prog=f"{PROG} drill",
        description="Play a blind incident: read the telemetry, make a few moves, and name the cause.",
        epilog=EXAMPLES,
    )
    parser.add_argument("playbook", nargs="?", help="family of the incident; without it, they are listed")
    incident = parser.add_argument_group("the incident")
    incident.add_argument("--seed", type=int, metavar="N", help="draws the incident (default 1)")
    incident.add_argument("--rep", type=int, metavar="K", help="which incident of this seed (default 0)")
    incident.add_argument("--difficulty", type=int, metavar="N", help="1 to 3 (default 1; 2 for a checklist)")
    incident.add_argument("--noise", metavar="SHARE", help="relative noise of the metrics (default 0.05)")
    incident.add_argument("--actions", type=int, metavar="N", help="number of moves allowed (default 5)")
    player = parser.add_argument_group("instead of the prompt").add_mutually_exclusive_group()
    player.add_argument("--script", metavar="FILE", help="commands, one a line; - is standard input")
    player.add_argument("--policy", metavar="FILE[:NAME]", help="Python file with a function policy(drill)")
    player.add_argument("--checklist", action="store_true", help="compute the playbook's checklist")
    parser.add_argument("--drills", type=int, metavar="N", help="incidents for --policy or --checklist")
    parser.add_argument("--format", choices=("text", "json"), default="text", help="how to print")
    parser.add_argument(
        "--html", metavar="FILE", help="also write the result as a page; at the prompt, keep it up to date"
    )
    return parser


def command(argv: list[str]) -> int:
    """Parse the options, play, and print the result."""
    args = _parser().parse_args(argv)
    names = ("seed", "rep", "difficulty", "noise", "actions", "drills")
    settings = {name: getattr(args, name) for name in names if getattr(args, name) is not None}
    if args.playbook is None:
        if settings or args.script or args.policy or args.checklist or args.html:
            raise Mistake(f"drill needs a playbook: {', '.join([*playbooks(), UNKNOWN])}")
        rows = [[name, entry["page"]] for name, entry in playbooks().items()]
        rows.append([UNKNOWN, f"Any of the first {len(drawn_playbooks())}."])
        write_rows("json" if args.format == "json" else "table", ["playbook", "alert"], rows)
        return EXIT_DONE
    if "drills" in settings and not (args.policy or args.checklist):
        raise Mistake("--drills needs --policy or --checklist")
    if "rep" in settings and ("drills" in settings or args.checklist):
        raise Mistake("--rep picks one incident, so it cannot be used with --drills or --checklist")
    reserve_outputs(args)
    result = _run_drill(args, settings)
    if result is None:
        return EXIT_DONE
    if args.format == "text":
        print(result)
    elif args.script or args.policy or args.checklist:
        write_json(result.to_dict())
    else:
        drill_prompt.say({"report": result.to_dict()})
    if args.html:
        page.save(args.html, f"Drill: {args.playbook}", result._repr_html_())
    return EXIT_DONE


def _run_drill(
    args: argparse.Namespace, settings: dict[str, Any]
) -> DrillChecklist | DrillReport | PolicyScore | None:
    if args.checklist:
        return drill_checklist(args.playbook, **settings)
    if args.policy:
        # Validate the playbook's name before the user's file runs.
        checked(args.playbook, 1, 0)
        with contextlib.redirect_stdout(sys.stderr if args.format == "json" else sys.stdout):
            return _play_policy(args.policy, args.playbook, settings)
    drill = Drill(args.playbook, **settings)
    if args.script is None:
        if args.html:
            _keep_page_updated(drill, args)
        return drill_prompt.converse(drill, args.format == "json")
    if args.script != "-":
        files.check_file(args.script)
    source = sys.stdin.read(FILE_MAX + 1).encode() if args.script == "-" else Path(args.script)
    text, name = files.text_of(source, most=FILE_MAX)
    return drill_prompt.follow(drill, text, name or "script", quiet=args.format == "json")


def _keep_page_updated(drill: Drill, args: argparse.Namespace) -> None:
    """Write the drill's state to the --html page now and after each move, until the drill is finished."""

    def write() -> None:
        if not drill.finished:
            page.save(args.html, f"Drill: {args.playbook}", page.still(drill))

    drill._watchers.append(write)
    write()


def _play_policy(policy_option: str, playbook: str, settings: dict[str, Any]) -> DrillReport | PolicyScore:
    """Play with the user's policy, and return the report of one drill or the score of many.

    An error in the user's file is reported with its line number.
    """
    path, colon, name = policy_option.rpartition(":")
    path, name = (path, name) if colon and name.isidentifier() else (policy_option, "policy")
    try:
        policy = _load(path, name)
        if "drills" in settings:
            return score.score_policy(policy, playbook, **settings)
        drill = Drill(playbook, **settings)
        if score.play(policy, drill):
            _complain("warning: the policy was stopped, because its time or its moves were used up", 0)
        return drill.finish()
    except Exception as error:
        if (text := user_module.located(error, path)) is None:
            raise
        raise Mistake(text) from None


def _load(path: str, name: str) -> score.Policy:
    """Run the user's file, and take a function from it."""
    module = user_module.run(path, "_drill_policy", FILE_MAX)
    policy = getattr(module, name, None)
    if not callable(policy):
        near = nearest(name, vars(module))
        hint = f"did you mean {near!r}?" if near and near != name else f"name one with {path}:NAME"
        raise Mistake(f"{path} has no function {name}(drill); {hint}")
    return policy
