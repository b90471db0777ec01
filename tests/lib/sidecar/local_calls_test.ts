import { assertEquals } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { attemptTimeoutMs } from "../../../lib/records/limits.ts";
import { LocalCalls } from "../../../lib/sidecar/local_calls.ts";
import { ServiceType } from "../../../proto/messages/sidecar.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { podOf } from "../../fixtures/sidecars/local_instances.ts";

const [first, second] = ["http://here:1", "http://here:2"];

Deno.test("LocalCalls ends calls to a broken service while another one with its name works", async () => {
  const calls = new LocalCalls();
  const { signal } = new AbortController();
  const services = [first, second].map((localEndpoint) => ({
    serviceName: "enrich",
    serviceType: ServiceType.Transform,
    localEndpoint: localEndpoint!,
    exactlyOnce: false,
  }));
  const call = (url: string, timeoutMs = attemptTimeoutMs) =>
    calls.run(
      "enrich",
      url,
      { timeoutMs, records: 1, signal },
      (limits) =>
        new Promise<string>((resolve, reject) => {
          limits.signal.addEventListener(
            "abort",
            () => reject(new Error("end")),
          );
          ended.promise.then(() => resolve(url));
        }),
    );
  const ended = Promise.withResolvers<void>();
  const broken = new Set<string>([first!, second!]);
  const pod = podOf(() => services, broken);
  const cut = call(first!);
  const others = [call(second!), call(first!, attemptTimeoutMs + 1)];
  // Both are equally bad, so the call may continue.
  calls.leaveBroken(pod);
  broken.delete(second!);
  calls.leaveBroken(pod);
  const error = await rejection(cut, Code.Unavailable);
  assertEquals(
    error.message,
    'Service "enrich" at http://here:1 does not answer health checks',
  );
  ended.resolve();
  assertEquals(await Promise.all(others), [second, first]);
});
