import { assertEquals } from "@std/assert";
import { HostedRouter } from "../fixtures/hosted_router.ts";
import { until } from "../fixtures/until.ts";

Deno.test("stdout stages do not mix lines that are longer than the pipe", async () => {
  await using router = await HostedRouter.start();
  const letters = ["a", "b", "c"], length = 100_000, count = 20;
  for (const id of letters) {
    const generate = { rate: 50, count, template: id.repeat(length) };
    await router.apply(JSON.stringify({
      id,
      enabled: true,
      stages: [
        { id: "in", connector: { generate } },
        { id: "out", connector: "stdout" },
      ],
      edges: ["in -> out"],
    }));
  }
  await until(() =>
    router.process.stdout.length === letters.length * count * (length + 1)
  );
  const lines = router.process.stdout.trimEnd().split("\n");
  assertEquals(
    lines.filter((line) => line !== line[0]!.repeat(length)).length,
    0,
  );
});
