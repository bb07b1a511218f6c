"""Reads and writes wheels."""

import base64
import csv
import gzip
import hashlib
import io
import tarfile
from email import message_from_bytes
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo

from packaging.requirements import Requirement

from browser.common import replacing


def read(wheel: Path) -> dict[str, bytes]:
    """The files of a wheel, by their names."""
    with ZipFile(wheel) as archive:
        return {name: archive.read(name) for name in archive.namelist() if not name.endswith("/")}


def info_folder(wheel: Path) -> str:
    """The folder of a wheel's metadata, as its file name gives it."""
    return "-".join(wheel.name.split("-")[:2]) + ".dist-info"


def write(wheel: Path, files: dict[str, bytes]) -> None:
    """Write a wheel with the tag in its name. The same files give the same bytes."""
    info, tag = info_folder(wheel), wheel.stem.split("-", 2)[2]
    pure = "true" if tag.endswith("-any") else "false"
    files = files | {f"{info}/WHEEL": f"Wheel-Version: 1.0\nRoot-Is-Purelib: {pure}\nTag: {tag}\n".encode()}
    files.pop(f"{info}/RECORD", None)
    record = io.StringIO()
    for name, data in sorted(files.items()):
        digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).decode().rstrip("=")
        csv.writer(record).writerow([name, f"sha256={digest}", len(data)])
    files[f"{info}/RECORD"] = f"{record.getvalue()}{info}/RECORD,,\r\n".encode()
    with replacing(wheel) as new, ZipFile(new, "w") as archive:
        for name, data in sorted(files.items()):
            archive.writestr(ZipInfo(name), data, ZIP_DEFLATED)


def as_tar(wheel: Path) -> Path:
    """Repack a wheel as a gzipped tar file, which is smaller if it has many files. Return its path.

    The name has no ".gz", because some web servers make browsers decompress such files, breaking the
    checksum.
    """
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as archive:
        for name, data in sorted(read(wheel).items(), key=lambda file: Path(file[0]).suffix):
            member = tarfile.TarInfo(name)
            member.size = len(data)
            archive.addfile(member, io.BytesIO(data))
    with replacing(target := wheel.with_suffix(".tar")) as new:
        new.write_bytes(gzip.compress(content.getvalue(), mtime=0))
    return target


def imports(wheel: Path) -> list[str]:
    """The modules and packages at the top of a wheel."""
    with ZipFile(wheel) as archive:
        tops = {name[:-3].partition("/")[0] for name in archive.namelist() if name.endswith(".py")}
    return sorted(filter(str.isidentifier, tops))


def requirements(wheel: Path, python: str) -> list[Requirement]:
    """What a wheel needs in a Pyodide with this version of Python."""
    with ZipFile(wheel) as archive:
        name = min((name for name in archive.namelist() if name.endswith(".dist-info/METADATA")), key=len)
        lines = message_from_bytes(archive.read(name)).get_all("Requires-Dist", [])
    return select_requirements(lines, python)


def select_requirements(lines: list[str], python: str) -> list[Requirement]:
    """Return the requirements that apply in a Pyodide with this version of Python."""
    markers = {
        "sys_platform": "emscripten",
        "platform_system": "Emscripten",
        "platform_machine": "wasm32",
        "python_full_version": python,
        "python_version": python.rpartition(".")[0],
        "extra": "",
    }
    return [need for need in map(Requirement, lines) if not need.marker or need.marker.evaluate(markers)]
