/** Resource usage of a process, from /proc on Linux. */

/** User and system time in ms, with a resolution of 10 ms. */
export function cpuMsOf(pid: number): number {
  const fields = Deno.readTextFileSync(`/proc/${pid}/stat`).split(") ")[1]!
    .split(" ");
  return 10 * (Number(fields[11]) + Number(fields[12]));
}

/** Resident memory in bytes. */
export function rssOf(pid: number): number {
  return memoryOf(pid, "VmRSS");
}

/** Resident memory in bytes, without the pages of files. */
export function anonymousOf(pid: number): number {
  return memoryOf(pid, "RssAnon");
}

/** The peak of the resident memory in bytes. */
export function rssMaxOf(pid: number): number {
  return memoryOf(pid, "VmHWM");
}

/** The same without the pages of Deno's program, which the kernel can drop. */
export function ownPeakOf(pid: number): number {
  return rssMaxOf(pid) - memoryOf(pid, "RssFile");
}

function memoryOf(pid: number, name: string): number {
  const status = Deno.readTextFileSync(`/proc/${pid}/status`);
  const [, kilobytes] = new RegExp(`${name}:\\s+(\\d+)`).exec(status)!;
  return 1_024 * Number(kilobytes);
}

/** A process with its children. */
export function treeOf(pid: number): number[] {
  const children = Deno.readTextFileSync(`/proc/${pid}/task/${pid}/children`);
  return [pid, ...(children.match(/\d+/g) ?? []).map(Number)];
}

/** Memory in bytes. A page that processes share is divided between them. */
export function pssOf(pid: number): number {
  const rollup = Deno.readTextFileSync(`/proc/${pid}/smaps_rollup`);
  return 1_024 * Number(/^Pss:\s+(\d+)/m.exec(rollup)![1]);
}

/** Open files, sockets and pipes. */
export function openFilesOf(pid: number): number {
  return Array.from(Deno.readDirSync(`/proc/${pid}/fd`)).length;
}
