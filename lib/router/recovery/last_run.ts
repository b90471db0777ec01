/**
 * Notices that a data directory may be older than the router's last run. If all disks go back to a snapshot, no
 * router can contradict them. The file "last-run" gives two hints:
 *
 * - It names its own time of birth, or else its inode. A copy of the file has another one.
 * - A snapshot of a block device keeps both, and looks like a crash. But a running router renews the file each
 *   minute, and a platform starts a crashed router again within minutes.
 */
import { systemClock } from "../../base/clock.ts";
import { log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import { onBeat } from "../../base/scheduler.ts";
import { privateFileMode } from "../../core/cluster/store/private_files.ts";
import { readFile } from "../../core/cluster/store/replace_file.ts";

/** A running router renews its file "last-run" this often. */
const lastRunRenewMs = 60_000;
/** A directory whose router has crashed longer ago may be a snapshot. */
const crashedMsMax = 10 * 60_000;

/** Later versions must read this form. */
const form = /^(\S+) (running|stopped) (\d+)\n$/;

/** False for a directory without the file: nothing is known about its last run. */
export async function mayBeRestored(
  directory: string,
  nowMs: number = systemClock.nowMs(),
): Promise<boolean> {
  const path = pathIn(directory), text = await readFile(path);
  if (text === undefined) return false;
  const [, identity, phase, atMs] = form.exec(text) ?? [];
  return identity !== await identityOf(path) ||
    phase === "running" && nowMs - Number(atMs) > crashedMsMax;
}

/** The latest time at which the router can have run. Undefined without a readable note. */
export async function lastRunEndMs(
  directory: string,
): Promise<number | undefined> {
  const [, , phase, atMs] =
    form.exec(await readFile(pathIn(directory)) ?? "") ?? [];
  if (atMs === undefined) return undefined;
  return Number(atMs) + (phase === "running" ? lastRunRenewMs : 0);
}

/** Renews the file until it is closed. */
export async function noteRun(
  directory: string,
): Promise<{ close(): Promise<void> }> {
  const closing = new AbortController(), { signal } = closing;
  const note = (): Promise<void> =>
    write(pathIn(directory), signal.aborted ? "stopped" : "running")
      // The store reports a full disk. An old file only looks like a restore.
      .catch((error) => log.debug('Cannot write "last-run"', { error }));
  const renew = async (): Promise<void> => {
    for (let isLast = false; !isLast; await note()) {
      await pause(lastRunRenewMs, signal, onBeat());
      isLast = signal.aborted;
    }
  };
  await note();
  const renewing = renew();
  return {
    close: () => {
      closing.abort();
      return renewing;
    },
  };
}

/** Each note is a new file, so an older text that is copied over it does not fit. */
async function write(path: string, phase: string): Promise<void> {
  const draft = `${path}.new`, nowMs = Math.floor(systemClock.nowMs());
  await Deno.writeTextFile(draft, "", { mode: privateFileMode });
  const text = `${await identityOf(draft)} ${phase} ${nowMs}\n`;
  await Deno.writeTextFile(draft, text);
  await Deno.rename(draft, path);
}

async function identityOf(path: string): Promise<string> {
  const { birthtime, ino } = await Deno.stat(path);
  return `${birthtime?.getTime() || ino}`;
}

function pathIn(directory: string): string {
  return `${directory}/last-run`;
}
