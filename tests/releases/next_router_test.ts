/** A client of the ninth release leaves a router that stops, although its stream has headers and no answer. */
import { assertEquals, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../lib/base/errors.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import { EmbeddedRouter } from "../fixtures/routers/embedded_router.ts";

type Clients = typeof import("../../clients/registry_client.ts");

testOrSkip(
  await releaseMissing("dbc4ea43"),
  "a released client moves to the next router",
  async () => {
    const { RegistryClient }: Clients = await import(
      `file://${await packageOf("dbc4ea43")}clients/registry_client.ts`
    );
    await using stopping = new AsyncDisposableStack();
    const first = stopping.use(await EmbeddedRouter.start());
    await using second = await EmbeddedRouter.start();
    await using client = await RegistryClient.connect([first.url, second.url]);
    const firstEvent = async () => {
      for await (const { service } of client.watchServices()) {
        return service
          ?.identity?.serviceId;
      }
    };
    const ended = firstEvent();
    // The routers form no cluster, so only the second one knows this service.
    await using other = await RegistryClient.connect(second.url);
    await other.register({
      identity: { serviceId: "store-1", name: "store", serviceType: 3 },
    });
    await stopping.disposeAsync();
    // A router that stops ends its watches without an error.
    assertEquals(await ended, undefined);
    const { code } = await assertRejects(firstEvent, ConveyorError);
    assertEquals(code, Code.Unavailable);
    assertEquals(await firstEvent(), "store-1");
  },
);
