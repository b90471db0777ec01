import { runControlKills } from "./control_kills.ts";

// deno task kills control does the same with 18 kills.
Deno.test({
  name:
    "writes of every kind of metadata are linearizable while routers are killed",
  // grpc-js may still be dialling a router that is gone.
  sanitizeOps: false,
  sanitizeResources: false,
  fn: async () => {
    const seed = Math.floor(performance.now() * 1_000) % 2 ** 31;
    await runControlKills({ kills: 2, clients: 8, seed });
  },
});
