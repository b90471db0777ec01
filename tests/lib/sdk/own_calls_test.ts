/** A registered service turns away every method that is called for another name, and serves all other calls. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { serveSink } from "@conveyor/grpc/connector";
import { asConveyorError, Code } from "../../../lib/base/errors.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import { onlyItem } from "../../../lib/core/net/only_item.ts";
import {
  holderIn,
  serviceMetadata,
} from "../../../lib/core/net/service_header.ts";
import { type Method, rawMethod } from "../../../proto/service.ts";
import {
  healthService,
  lookupService,
  sinkService,
  sourceService,
  transformService,
} from "../../../proto/services.ts";
import { RouterSetup } from "../../fixtures/routers/router_setup.ts";
import { checkService } from "../../fixtures/services/checked.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { registered } from "../../fixtures/services/registered.ts";

const name = "bücher 100%";

function errorOf(
  channel: Channel,
  method: Method,
  metadata = {},
): Promise<unknown> {
  const request = onlyItem(new Uint8Array(0));
  const answers = channel.stream(rawMethod(method), request, { metadata });
  return answers.next().then(() => void answers.return(), (error) => error);
}

Deno.test("each method of each role turns away a call for another service", async () => {
  await using setup = await RouterSetup.start();
  await using sink = await serveSink(() => {}, registered(setup.url, name));
  const channel = await Channel.connect(sink.url);
  setup.own({ [Symbol.asyncDispose]: () => channel.close() });
  const services = [
    sinkService,
    sourceService,
    transformService,
    lookupService,
    healthService,
  ];
  for (
    const method of services.flatMap(({ methods }) =>
      Object.values<Method>(methods)
    )
  ) {
    const error = await errorOf(channel, method, serviceMetadata("bücher"));
    assertEquals(
      holderIn(error),
      name,
      method.path,
    );
  }
  for (const metadata of [{}, serviceMetadata(name)]) {
    assertEquals(
      await errorOf(channel, sinkService.methods.getCapacity, metadata),
      undefined,
    );
    const error = await errorOf(
      channel,
      transformService.methods.processBatch,
      metadata,
    );
    assertEquals(asConveyorError(error).code, Code.Unimplemented);
  }
  await channel.close();
});

Deno.test("a handler cannot pass the name of its service on to another one", async () => {
  await using setup = await RouterSetup.start();
  const seen: string[] = [];
  await using sink = await serveSink(
    (_, { headers }) => void seen.push(...Object.keys(headers)),
    registered(setup.url, name),
  );
  const channel = await Channel.connect(sink.url);
  const records = [{ id: { sourceId: "a", sequenceNumber: 1n } }];
  const metadata = { ...serviceMetadata(name), "conveyor-other": "1" };
  await channel.unary(
    sinkService.methods.writeBatch,
    { batch: { records } },
    { metadata },
  );
  await channel.close();
  assertEquals(seen.filter((each) => each.startsWith("conveyor")), [
    "conveyor-other",
  ]);
});

Deno.test("check-service tells whether a service checks its name, and passes both", async () => {
  await using setup = await RouterSetup.start();
  const options = registered(setup.url, name);
  await using checking = await serveSink(() => {}, options);
  await using plain = await serveSink(() => {}, {
    address: "127.0.0.1:0",
    signals: false,
  });
  for (
    const [{ url }, text] of [
      [checking, "It turns away calls for another service."],
      [plain, "It ignores the header conveyor-service"],
    ] as const
  ) {
    const { stdout } = await runInProcess(
      "conveyor",
      ["check-service", url],
      {},
    );
    assertStringIncludes(stdout, text);
    const { code, roles } = await checkService(url);
    assertEquals([code, roles], [0, ["sink"]]);
  }
});
