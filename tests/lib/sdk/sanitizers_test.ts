/** A service that all tests of a user share must not count as the leak of one. */
import { portLookMs } from "../../../lib/base/limits.ts";
import { pause } from "../../../lib/base/pause.ts";
import { serveSink } from "../../../lib/sdk/serve_sink.ts";

const service = await serveSink(() => {}, {
  address: "127.0.0.1:0",
  signals: false,
});
Deno.test.afterAll(() => service.close());

Deno.test(
  "the sanitizers pass a test during which a service looks at its port",
  { sanitizeOps: true, sanitizeResources: true },
  () => pause(1.2 * portLookMs),
);
