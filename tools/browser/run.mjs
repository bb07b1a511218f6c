// Runs Python in Pyodide under Node, with distlab loaded. The exit code is Python's.
// The current folder and each --mount keep their paths; all other files are in memory.
// Python sees the environment variables that begin with DISTLAB_.

// @ts-expect-error The type checker has only the types of browsers.
import { resolve } from "node:path";
// @ts-expect-error As above.
import process from "node:process";

const USAGE = `usage: node run.mjs PYODIDE_FOLDER [--with PACKAGE_OR_WHEEL]... [--mount FOLDER]...
                    (SCRIPT | -m MODULE | -c CODE) [ARGUMENT]...`;

const MAIN = `
import os, runpy, sys, traceback

def main(first, *rest):
    try:
        if first == "-m":
            sys.argv = list(rest)
            runpy.run_module(rest[0], run_name="__main__", alter_sys=True)
        elif first == "-c":
            sys.argv = [first, *rest[1:]]
            exec(rest[0], vars(sys.modules["__main__"]))
        else:
            sys.argv = [first, *rest]
            sys.path.insert(0, os.path.dirname(os.path.abspath(first)))
            runpy.run_path(first, run_name="__main__")
    except SystemExit as end:
        if end.code is None or isinstance(end.code, int):
            return int(end.code or 0)
        print(end.code, file=sys.stderr)
        return 1
    except BaseException:
        traceback.print_exc()
        return 1
    finally:
        sys.stdout.flush()
        sys.stderr.flush()
    return 0

main
`;

/**
 * @param {string[]} commandLine
 * @returns {Promise<number>} the exit code
 */
async function run([folder, ...words]) {
  const packages = ["distlab"];
  const mounts = [process.cwd()];
  while (words.length > 1 && ["--with", "--mount"].includes(words[0])) {
    const [option, value] = words.splice(0, 2);
    if (option === "--mount") mounts.push(resolve(value));
    else packages.push(value.endsWith(".whl") ? resolve(value) : value);
  }
  if (words.length < (["-m", "-c"].includes(words[0]) ? 2 : 1) || words[0].startsWith("--")) {
    throw new Error(USAGE);
  }

  const { loadPyodide } = await import(resolve(folder, "pyodide.mjs"));
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => name.startsWith("DISTLAB_")));
  // Without packageBaseUrl, Pyodide would download a package that the folder lacks.
  const pyodide = await loadPyodide({ env, packageBaseUrl: `${resolve(folder)}/` });
  /** @type {string[]} */
  const errors = [];
  await pyodide.loadPackage(packages, { messageCallback() {}, errorCallback: errors.push.bind(errors) });
  if (errors.length > 0) throw new Error(errors.join("\n"));

  for (const path of new Set(mounts)) {
    if (!mounts.some((outer) => path.startsWith(`${outer}/`))) pyodide.mountNodeFS(path, path);
  }
  pyodide.FS.chdir(process.cwd());
  return pyodide.runPython(MAIN, { globals: pyodide.toPy({}) })(...words);
}

try {
  process.exitCode = await run(process.argv.slice(2));
} catch (error) {
  console.error(String(error));
  process.exitCode = 2;
}
