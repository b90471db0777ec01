import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { flushed } from "../../../lib/base/flush.ts";
import { removeTemporary, syncFolder } from "../../../lib/base/folders.ts";
import { configureLog } from "../../../lib/base/log.ts";
import {
  appendMode,
  childVariables,
  driveOf,
  systemNamed,
  unusableFolder,
  withSlashes,
} from "../../../lib/base/systems.ts";
import { thisSystem } from "../../../lib/base/platform.ts";

async function logOf(work: () => Promise<void>): Promise<string[]> {
  const lines: string[] = [];
  configureLog({ write: (line) => lines.push(line.replace(/^\S+ /, "")) });
  await work().finally(configureLog);
  return lines;
}

Deno.test("a system has one name under Deno and Node.js", () => {
  assertEquals(
    ["windows", "win32", "darwin", "linux", "freebsd"].map(systemNamed),
    ["windows", "windows", "macos", "unix", "unix"],
  );
});

Deno.test("only Windows has backslashes between names, and drives", () => {
  const paths = {
    "C:\\in\\a.csv": "C:/in/a.csv",
    "in\\": "in/",
    "\\\\nas\\share\\a": "//nas/share/a",
    "\\\\?\\C:\\in": "C:/in",
    "\\\\?\\UNC\\nas\\share": "//nas/share",
  };
  for (const [path, expected] of Object.entries(paths)) {
    assertEquals(withSlashes(path, "windows"), expected);
    assertEquals(withSlashes(path, "unix"), path);
    assertEquals(driveOf(path, "unix"), "");
  }
  assertEquals(driveOf("C:\\in", "windows"), "C:");
  assertEquals(driveOf("a:secret@host", "windows"), "");
});

Deno.test("only Windows opens a growing file without append", () => {
  assertEquals(appendMode("windows"), { write: true });
  assertEquals(appendMode("unix"), { append: true });
});

Deno.test("a child process gets SystemRoot on Windows, and no variable elsewhere", () => {
  assertEquals(childVariables("windows", (name) => `D:\\${name}`), {
    SystemRoot: "D:\\SystemRoot",
  });
  assertEquals(childVariables("windows", () => undefined), {
    SystemRoot: "C:\\Windows",
  });
  assertEquals(childVariables("unix", () => "set"), {});
});

Deno.test("Deno starts with the unusable folder of each system, and nothing can be created there", async () => {
  for (const system of ["windows", thisSystem] as const) {
    const folder = unusableFolder(system, Deno.execPath());
    assertEquals(Deno.statSync(folder).isDirectory, false);
    assertThrows(() => Deno.mkdirSync(`${folder}/a`, { recursive: true }));
    const { code } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "--no-config", "data:text/javascript,Deno.exit(7)"],
      clearEnv: true,
      env: { DENO_DIR: folder, TMP: folder, DENO_NO_UPDATE_CHECK: "1" },
    }).output();
    assertEquals(code, 7);
  }
});

Deno.test("a failed flush is an error, except on a share of macOS, which gets one warning", async () => {
  const failed = (text: string) => Promise.reject(new Error(text));
  const smb = "Operation not supported (os error 45)";
  const node = "ENOTSUP: operation not supported on socket, fsync";
  const linux = "Operation not supported (os error 95)";
  for (const text of [smb, node, linux]) {
    await assertRejects(() => flushed(failed(text), "unix"), Error, text);
  }
  const broken = "Input/output error (os error 5)";
  await assertRejects(() => flushed(failed(broken), "macos"), Error, broken);
  const lines = await logOf(async () => {
    for (const text of [smb, node]) await flushed(failed(text), "macos");
  });
  assertEquals(lines.map((line) => line.split(":")[0]), [
    "WARN File system cannot flush",
  ]);
});

Deno.test("Windows does not open a folder to flush it", async () => {
  const missing = `${import.meta.dirname}/missing`;
  await syncFolder(missing, "windows");
  await assertRejects(() => syncFolder(missing, "unix"), Deno.errors.NotFound);
});

Deno.test("an open file in a temporary folder is a warning on Windows, and other faults are errors", async () => {
  const failing = (code: number) => () =>
    Promise.reject(new Error(`(os error ${code})`));
  assertEquals(
    await logOf(() => removeTemporary("once-1", "windows", failing(32))),
    ["WARN Temporary folder not removed: delete it after this run folder=once-1 error=(os error 32)"],
  );
  await assertRejects(() => removeTemporary("once-1", "windows", failing(21)));
  await assertRejects(() => removeTemporary("once-1", "unix", failing(5)));
});
