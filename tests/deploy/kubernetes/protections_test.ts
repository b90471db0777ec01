import { assertEquals } from "@std/assert";
import {
  kernelSettings,
  missingProtections,
  type View,
} from "./protections.ts";

const mount = (place: string, mode: string, type: string, root = "/") =>
  `1 1 0:1 ${root} ${place} ${mode},relatime shared:1 - ${type} none rw\n`;

const lab: View = {
  mounts: [
    mount("/sys", "ro", "sysfs"),
    mount("/sys/fs/cgroup/cpu", "rw", "cgroup"),
    mount("/proc/sys", "ro", "proc"),
    ...["/run", "/var/lib", "/var/log", ...kernelSettings]
      .map((place) => mount(place, "rw", "tmpfs")),
  ].join(""),
  groups: "1:cpu:/\n0::/\n",
  init: "bash\0tests/deploy/kubernetes/lab\0--inside\0deno\0",
  interfaces: ["lo"],
};

Deno.test("missingProtections() names each gap of a lab", () => {
  const over = (...args: Parameters<typeof mount>) => ({
    mounts: lab.mounts + mount(...args),
  });
  const groups = "the control groups are the machine's";
  const cases: [Partial<View>, string][] = [
    ...kernelSettings.map((path): [Partial<View>, string] => [
      over(path, "rw", "proc"),
      `${path} is no copy`,
    ]),
    [over("/proc/sys", "rw", "proc"), "/proc/sys is writable"],
    [over("/sys", "rw", "sysfs"), "/sys is writable"],
    [over("/sys/fs/cgroup/cpu", "rw", "cgroup", "/.."), groups],
    [{ groups: "1:cpu:/jobs\n" }, groups],
    [
      { mounts: lab.mounts.replace("/var/lib", "/srv") },
      "/var/lib is the machine's",
    ],
    [{ interfaces: ["lo", "eth0"] }, "eth0 leads out"],
    [{ init: "/sbin/init\0" }, "the processes are the machine's"],
  ];
  assertEquals(missingProtections(lab), []);
  for (const [change, gap] of cases) {
    assertEquals(missingProtections({ ...lab, ...change }), [gap]);
  }
});
