/** Limits processes to a share of a core each, by control groups below the group of this process. */
const periodUs = 50_000;
const signals = ["SIGINT", "SIGTERM"] as const;

export class CpuShares implements Disposable {
  readonly #parent: string;
  readonly #groups: string[] = [];

  constructor() {
    const groups = Deno.readTextFileSync("/proc/self/cgroup");
    const [, own] = /^\d+:(?:.*,)?cpu(?:,.*)?:(.*)$/m.exec(groups) ?? [];
    if (own === undefined) throw new Error("This bench needs cgroup v1");
    this.#parent = `/sys/fs/cgroup/cpu${own}`;
    for (const name of signals) Deno.addSignalListener(name, this.#interrupted);
  }

  /** A group outlives its processes. */
  readonly #interrupted = (): void => {
    this[Symbol.dispose]();
    Deno.exit(130);
  };

  /** The share includes the children that the process starts after the first call. */
  limit(pid: number, cores: number): void {
    const group = `${this.#parent}/conveyor-bench-${pid}`;
    if (!this.#groups.includes(group)) {
      Deno.mkdirSync(group);
      this.#groups.push(group);
    }
    write(group, "cpu.cfs_period_us", periodUs);
    write(group, "cpu.cfs_quota_us", Math.round(cores * periodUs));
    write(group, "cgroup.procs", pid);
  }

  [Symbol.dispose](): void {
    for (const name of signals) {
      Deno.removeSignalListener(name, this.#interrupted);
    }
    for (const group of this.#groups.splice(0)) {
      const pids = Deno.readTextFileSync(`${group}/cgroup.procs`).match(/\d+/g);
      for (const pid of pids ?? []) {
        try {
          write(this.#parent, "cgroup.procs", +pid);
        } catch {
          // The process has ended meanwhile.
        }
      }
      Deno.removeSync(group);
    }
  }
}

function write(group: string, file: string, value: number): void {
  Deno.writeTextFileSync(`${group}/${file}`, `${value}`);
}
