import { assertEquals } from "@std/assert";
import { CheckpointClient } from "../../../clients/checkpoint_client.ts";
import { Code } from "../../../lib/base/errors.ts";
import { Loopback } from "../../../lib/core/net/rpc/loopback.ts";
import { sourceOffsets } from "../../../lib/sidecar/source_offsets.ts";
import { checkpointService } from "../../../proto/services.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";

Deno.test("sourceOffsets() returns the positions of a source from the cluster, and skips refused records", async () => {
  const positions = new Map([[0, 7n], [3, 2n ** 64n - 1n]]);
  const steps: string[] = [];
  const routers = new Loopback().add(checkpointService, {
    getSourceOffset: ({ sourceId, partition }) => {
      steps.push(`asked for ${sourceId}`);
      const wanted = [...positions].filter(([each]) =>
        each === (partition ?? each)
      );
      return { offsets: Object.fromEntries(wanted) };
    },
  });
  const flow = {
    resumesAt: () => {},
    skipRefused: (...asked: unknown[]) => steps.push(`skipped ${asked}`),
    commitOffsets: async (sourceId: string) => {
      await Promise.resolve();
      steps.push(`committed ${sourceId}`);
    },
  };
  const transport = new Loopback().add(
    checkpointService,
    sourceOffsets({
      routers,
      pass: { unary: () => Promise.reject(new Error("passed on")) },
      offsets: { skipRefused: (...asked) => steps.push(`forgot ${asked}`) },
      flow,
    }),
  );
  await using client = new CheckpointClient(transport);
  assertEquals(await client.resumePositions("orders"), positions);
  assertEquals(steps, ["committed orders", "asked for orders"]);
  await client.skipRefused("orders", { partition: 3 });
  assertEquals(steps.splice(2), ["forgot orders,3", "skipped orders,3"]);
  const { getSourceOffset } = checkpointService.methods;
  const { message } = await transport.unary(getSourceOffset, {
    sourceId: "orders",
    partition: 3,
  });
  assertEquals(message.offsets, { 3: 2n ** 64n - 1n });
  const error = await rejection(
    transport.unary(getSourceOffset, {}),
    Code.InvalidArgument,
  );
  assertEquals(error.details[0]?.field, "source_id");
});
