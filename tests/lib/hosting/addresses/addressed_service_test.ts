import { assertEquals, assertMatch } from "@std/assert";
import { onWarning } from "../../../../lib/base/log.ts";
import { AddressedService } from "../../../../lib/hosting/addresses/addressed_service.ts";
import { Grants } from "../../../../lib/hosting/stages/grants.ts";
import { codecOf } from "../../../../proto/codec.ts";
import type { ServiceAddress } from "../../../../proto/messages/router.ts";
import { schema } from "../../../../proto/schema.ts";
import { PlainServer } from "../../../fixtures/services/plain_services.ts";

const codec = codecOf<ServiceAddress>(
  schema.lookupType("conveyor.router.ServiceAddress"),
);

Deno.test("AddressedService warns once of a sink that holds pending records", async () => {
  await using sink = await new PlainServer().stores().listen();
  await using stack = new AsyncDisposableStack();
  const warnings: string[] = [];
  stack.defer(onWarning((text) => warnings.push(text)));
  const address = codec.decode(codec.encode({ url: sink.url }));
  const service = new AddressedService({ address, role: "sink" }, {
    grants: new Grants(true),
  });
  stack.defer(() => service.close());
  await service.found;
  assertEquals(warnings, []);
  for (let writes = 0; writes < 3; writes++) service.healthy![0]!.hold()();
  assertEquals(warnings.length, 1);
  assertMatch(warnings[0]!, RegExp(`PENDING.*proxy.* url=${sink.url}$`));
});
