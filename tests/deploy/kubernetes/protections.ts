/** kubelet, kube-proxy and systemd change the whole machine, unless the script `lab` has fenced them in. */
import { networkInterfaces } from "node:os";

/** What a process sees of its machine. */
export interface View {
  /** The text of /proc/self/mountinfo. */
  readonly mounts: string;
  /** The text of /proc/self/cgroup. */
  readonly groups: string;
  /** The command line of the first process. */
  readonly init: string;
  readonly interfaces: readonly string[];
}

/** kubelet writes these at its start. */
export const kernelSettings: readonly string[] = [
  "vm/overcommit_memory",
  "vm/panic_on_oom",
  "kernel/panic",
  "kernel/panic_on_oops",
  "kernel/keys/root_maxkeys",
  "kernel/keys/root_maxbytes",
].map((name) => `/proc/sys/${name}`);

/** The result of the first look, after which the lab gets a network of its own. */
let missing: readonly string[] | undefined;

export function requireProtections(): void {
  missing ??= missingProtections({
    mounts: Deno.readTextFileSync("/proc/self/mountinfo"),
    groups: Deno.readTextFileSync("/proc/self/cgroup"),
    init: Deno.readTextFileSync("/proc/1/cmdline"),
    interfaces: Object.keys(networkInterfaces()),
  });
  if (missing.length === 0) return;
  throw new Error(
    `This is no lab, so nothing is started: ${
      missing.join("; ")
    }. Run: deno task kubernetes`,
  );
}

export function missingProtections(view: View): string[] {
  // The last mount at a place hides the others.
  const mounts = new Map(
    view.mounts.trim().split("\n").map((line) => {
      const [, , , root, place, options] = line.split(" ");
      const type = line.split(" - ")[1]!.split(" ")[0]!;
      return [place!, { root, type, isReadOnly: /^ro\b/.test(options!) }];
    }),
  );
  const faults = (places: readonly string[], what: string) =>
    places.map((place) => `${place} ${what}`);
  return [
    ...faults(
      kernelSettings.filter((path) => mounts.get(path)?.type !== "tmpfs"),
      "is no copy",
    ),
    ...faults(
      ["/proc/sys", "/sys"].filter((path) => !mounts.get(path)?.isReadOnly),
      "is writable",
    ),
    ...faults(
      ["/run", "/var/lib", "/var/log"].filter((path) => !mounts.has(path)),
      "is the machine's",
    ),
    ...faults(
      view.interfaces.filter((name) => name !== "lo"),
      "leads out",
    ),
    // A mount from outside a cgroup namespace has a root such as "/..".
    ...view.groups.trim().split("\n").every((line) => line.endsWith(":/")) &&
        mounts.values().every(({ type, root }) =>
          !type.startsWith("cgroup") || root === "/"
        )
      ? []
      : ["the control groups are the machine's"],
    ...view.init.includes("lab\0--inside\0")
      ? []
      : ["the processes are the machine's"],
  ];
}
