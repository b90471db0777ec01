/** Goal: `apply` warns of a port that is in use, but not of the pipeline's own. Method: a real router. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("apply warns if a source cannot listen on its port", async () => {
  await using router = await EmbeddedRouter.start();
  for (const id of ["http", "otlp"]) {
    const address = { hostname: "127.0.0.1", port: freePorts(1)[0]! };
    const other = Deno.listen(address);
    const listen = `127.0.0.1:${address.port}`;
    const pipeline = (sink: string) => `
id: ${id}
enabled: true
stages:
  - { id: in, connector: { ${id}: { listen: "${listen}" } } }
  - { id: ${sink}, connector: log }
edges: [in -> ${sink}]`;
    assertStringIncludes(
      await router.apply(pipeline("a")),
      `Stage "in": Cannot listen on "${listen}" ("listen"): the address is in use`,
    );
    other.close();
    await until(() =>
      Deno.connect(address).then((open) => (open.close(), true), () => false)
    );
    assertEquals(await router.apply(pipeline("b")), "");
  }
});
