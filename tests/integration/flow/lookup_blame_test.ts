/** Goal: many bad records in a row do not stall a lookup that blames them. Method: a router and the kit in this process. */
import { assertEquals } from "@std/assert";
import {
  Code,
  ConveyorError,
  DeadLetterClient,
  LookupClient,
} from "@conveyor/grpc";
import { serveLookup } from "@conveyor/grpc/connector";
import { lookupService } from "../../../proto/services.ts";
import {
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { PlainServer } from "../../fixtures/services/plain_services.ts";

for (const method of ["BatchLookup", "Lookup"]) {
  Deno.test(`records that ${method} blames are dead letters at once, and their replay asks again`, async () => {
    await using setup = await RouterSetup.start();
    const stored = await setup.store();
    let isMended = false, asked = 0;
    let { url } = setup.ownDialed(
      await serveLookup((record) => {
        asked++;
        if (isMended || numberOf(record) > 80) return { city: "Ulm" };
        throw new ConveyorError(Code.InvalidArgument, "no postcode");
      }, { address: "127.0.0.1:0", signals: false }),
    );
    if (method === "Lookup") {
      const client = setup.own(await LookupClient.connect(url, "cities"));
      const single = new PlainServer().add(lookupService, {
        lookup: ({ inputRecord }) => client.lookup(inputRecord!),
      });
      url = `http://127.0.0.1:${setup.ownDialed(await single.listen()).port}`;
    }
    const lookup = {
      key_fields: ["n"],
      cache_ttl: "1h",
      cache_entries: 100,
    } as const;
    await (await setup.admin()).apply({
      id: "p",
      enabled: true,
      stages: [
        { id: "in", source: "numbers" },
        { id: "find", lookup_service: { url }, lookup },
        { id: "out", sink: "store" },
      ],
      edges: ["in -> find -> out"],
    });
    await (await setup.source()).push(
      numbers(82).map((each, n) => ({ ...each, metadata: { n: `${n}` } })),
    );
    assertEquals([stored, asked], [[81, 82], 82]);

    isMended = true;
    await using letters = await DeadLetterClient.connect(setup.url);
    await Array.fromAsync(letters.replay({ stageId: "find" }));
    assertEquals([new Set(stored).size, asked], [82, 162]);
  });
}
