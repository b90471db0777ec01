/** Limits processes to a share of a core each, by control groups below the group of this process. */
const periodUs = 50_000;

export class CpuShares implements Disposable {
  readonly #parent: string;
  readonly #groups: string[] = [];

  constructor() {
    const groups = Deno.readTextFileSync("/proc/self/cgroup");
    const [, own] = /^\d+:(?:.*,)?cpu(?:,.*)?:(.*)$/m.exec(groups) ?? [];
    if (own === undefined) throw new Error("This bench needs cgroup v1");
    this.#parent = `/sys/fs/cgroup/cpu${own}`;
  }

  /** The share includes the children that the process starts from now on. */
  limit(pid: number, cores: number): void {
    const group = `${this.#parent}/conveyor-bench-${pid}`;
    Deno.mkdirSync(group);
    this.#groups.push(group);
    write(group, "cpu.cfs_period_us", periodUs);
    write(group, "cpu.cfs_quota_us", Math.round(cores * periodUs));
    write(group, "cgroup.procs", pid);
  }

  [Symbol.dispose](): void {
    for (const group of this.#groups.splice(0)) {
      const pids = Deno.readTextFileSync(`${group}/cgroup.procs`).match(/\d+/g);
      for (const pid of pids ?? []) write(this.#parent, "cgroup.procs", +pid);
      Deno.removeSync(group);
    }
  }
}

function write(group: string, file: string, value: number): void {
  Deno.writeTextFileSync(`${group}/${file}`, `${value}`);
}
