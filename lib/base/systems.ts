// Pure
/** What differs on Windows and macOS. Each function takes the system, so that tests on Linux reach every branch. */
import { pinnedDenoRelease } from "./deno_releases.ts";
import { messageOf } from "./errors.ts";

/** `unix` is Linux, and every other system. */
export type System = "windows" | "macos" | "unix";

/** `name` is `Deno.build.os` or `process.platform`. */
export function systemNamed(name: string): System {
  if (name === "windows" || name === "win32") return "windows";
  return name === "darwin" ? "macos" : "unix";
}

/** The same path with "/" between its names. Only on Windows is "\" no part of a name. */
export function withSlashes(path: string, system: System): string {
  if (system !== "windows") return path;
  return path.replaceAll("\\", "/")
    .replace(/^\/\/\?\/UNC\//i, "//")
    .replace(/^\/\/\?\/(?=[a-z]:)/i, "");
}

/** One text for all spellings that name the same file. The usual disks of Windows and macOS ignore capitals. */
export function comparedName(name: string, system: System): string {
  return system === "unix" ? name : name.normalize().toLowerCase();
}

/** False for a pattern on Windows, which answers a `*` with an error of syntax, and not with "not found". */
export function canExist(path: string, system: System): boolean {
  return system !== "windows" || !path.includes("*");
}

/** The `C:` at the start of an absolute path, or "". */
export function driveOf(path: string, system: System): string {
  return system === "windows" && /^[a-z]:[\\/]/i.test(path)
    ? path.slice(0, 2)
    : "";
}

/**
 * How to open a file that grows at its end, and may be cut. Windows cannot cut a file that is open to
 * append. There the writer must seek to the end, and its lock keeps all other writers out.
 */
export function appendMode(system: System): { append: true } | { write: true } {
  return system === "windows" ? { write: true } : { append: true };
}

/** True if the file system has no flush at all, as an SMB share under macOS. A flush that failed is false. */
export function lacksFlush(error: unknown, system: System): boolean {
  return system === "macos" &&
    /^ENOTSUP\b|\(os error 45\)/.test(messageOf(error));
}

/** True if a removal failed because a file is still open. Windows says: denied, in use, or not empty. */
export function isStillOpen(error: unknown, system: System): boolean {
  return system === "windows" &&
    /\(os error (5|32|145)\)/.test(messageOf(error));
}

/** The variables that a child process with an empty environment needs. Without `SystemRoot`, it gets no sockets. */
export function childVariables(
  system: System,
  variable: (name: string) => string | undefined,
): Record<string, string> {
  return system === "windows"
    ? { SystemRoot: variable("SystemRoot") || "C:\\Windows" }
    : {};
}

/** A path below which nothing can be created. Windows' `NUL` is no ordinary path, so a program's file serves there. */
export function unusableFolder(system: System, programFile: string): string {
  return system === "windows" ? programFile : "/dev/null";
}

/** How a user without root gets the command `deno`. On Windows, npm's own folder is the user's, and is on the PATH. */
export function denoAdvice(system: System): string {
  const command = system === "windows"
    ? `npm install -g deno@${pinnedDenoRelease}`
    : `npm install -g --prefix ~/.local deno@${pinnedDenoRelease} && export PATH="$HOME/.local/bin:$PATH"`;
  return `to install it, run: ${command}`;
}
