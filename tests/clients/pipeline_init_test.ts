import { assertRejects } from "@std/assert";
import { requireSupport } from "../../clients/pipeline_init.ts";
import { ErrorPolicy } from "../../proto/messages/router.ts";

Deno.test("requireSupport() refuses a router that would ignore the secrets of a function", async () => {
  const stages = [{ function: { code: "x", secrets: { a: "${env:A}" } } }];
  const router = (level: number) => () =>
    Promise.resolve({ found: false, hostsStages: true, level });
  await requireSupport({ stages }, router(3));
  await requireSupport({ stages: [{ function: { code: "x" } }] }, router(0));
  await assertRejects(
    () => requireSupport({ stages }, router(0)),
    Error,
    "the router must be updated",
  );
});

Deno.test("requireSupport() refuses a router that would store an address or auto lanes without knowing them", async () => {
  const router = (level: number) => () =>
    Promise.resolve({ found: false, hostsStages: true, level });
  const address = { url: "http://clean:50051" };
  for (const stage of [{ address }, { autoParallelism: true }]) {
    await requireSupport({ stages: [stage] }, router(6));
    await assertRejects(
      () => requireSupport({ stages: [stage] }, router(5)),
      Error,
      "the router must be updated",
    );
  }
});

Deno.test("requireSupport() refuses a router that would ignore on_error", async () => {
  const router = (level: number) => () =>
    Promise.resolve({ found: false, hostsStages: true, level });
  const stages = [{ onError: ErrorPolicy.Block }];
  await requireSupport({ stages }, router(9));
  await assertRejects(
    () => requireSupport({ stages }, router(8)),
    Error,
    '"on_error"',
  );
});
