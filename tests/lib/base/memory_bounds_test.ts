import { assertEquals } from "@std/assert";
import { boundsWithin, groupLimit } from "../../../lib/base/memory_bounds.ts";

const mib = 2 ** 20;

Deno.test("boundsWithin() gives records a part of what the code leaves, and bounds nothing without a limit", () => {
  const buffers = [128, 256, 512, 1_024].map((limit) =>
    boundsWithin(limit * mib).bufferBytes / mib
  );
  assertEquals(buffers, [24, 24, 64, 166]);
  const { heapMib, workers } = boundsWithin(512 * mib);
  assertEquals([heapMib, workers], [320, 1]);
  assertEquals(
    new Set(Object.values(boundsWithin(Infinity))),
    new Set([Infinity]),
  );
});

Deno.test("groupLimit() finds the lowest limit of a group and its parents, in both versions", () => {
  const limitOf = (groups: string | undefined, files: Record<string, string>) =>
    groupLimit((path) =>
      path === "/proc/self/cgroup"
        ? groups
        : files[path.replace("/sys/fs/cgroup/", "")]
    );
  const unit = "0::/a.slice/b.service\n";
  const own = "a.slice/b.service/memory.max";
  assertEquals(limitOf("0::/\n", { "memory.max": "500\n" }), 500);
  assertEquals(limitOf(unit, { [own]: "max\n" }), Infinity);
  assertEquals(limitOf(unit, { [own]: "9\n", "a.slice/memory.max": "7\n" }), 7);
  const hybrid = "5:cpu:/x\n4:memory:/pods/a\n0::/\n";
  const none = "9223372036854771712\n";
  const pod = "memory/pods/a/memory.limit_in_bytes";
  assertEquals(limitOf(hybrid, { [pod]: none }), Infinity);
  assertEquals(
    limitOf(hybrid, { [pod]: none, "memory/pods/memory.limit_in_bytes": "8" }),
    8,
  );
  assertEquals(limitOf(hybrid, { "memory/memory.limit_in_bytes": "6" }), 6);
  assertEquals(limitOf(undefined, {}), Infinity);
});
