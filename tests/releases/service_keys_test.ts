/** The first `apply` of a cluster sets `own_keys` between services only if each member knows the option. */
import { assertEquals } from "@std/assert";
import { AdminClient } from "@conveyor/grpc";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { RouterCluster } from "../fixtures/routers/router_cluster.ts";

const missing = await releaseMissing("25c9b68");
const fork = {
  id: "fork",
  stages: [
    { id: "orders", source: "orders" },
    { id: "fee", transform: "fee" },
    { id: "book", sink: "book" },
  ],
  edges: ["orders -> book", "orders -> fee -> book"],
};

for (const isMixed of [true, false]) {
  testOrSkip(
    missing,
    `two paths to a service get ${
      isMixed
        ? "a warning beside the second release"
        : "own_keys in a new cluster"
    }`,
    () =>
      withVersions("25c9b68", async ({ released, present }) => {
        await using cluster = await RouterCluster.start(3, (id) =>
          isMixed && id === 3 ? released : present);
        await using admin = await AdminClient.connect(cluster.urls[0]!);
        const warnings: string[] = [];
        await admin.apply(fork, {
          onWarning: (it) =>
            warnings.push(it),
        });
        const { stages } = (await admin.getPipeline(fork.id))!.config;
        assertEquals(stages[2]!.ownKeys ?? false, !isMixed);
        const says = (text: string) => warnings.some((it) => it.includes(text));
        assertEquals([says("can collide"), says('gets "own_keys')], [
          isMixed,
          !isMixed,
        ]);
      }),
  );
}
