/** Answers a `BatchLookup` by one call of `Lookup` for each record. */
import { rawMethod } from "../../../proto/service.ts";
import { lookupService } from "../../../proto/services.ts";
import type { CallBytes } from "../flow/calls/stage_ports.ts";
import type { CallLimits } from "../flow/ports.ts";
import { singleLookupsMax } from "./limits.ts";

const { lookup, batchLookup } = lookupService.methods;
const lookupOne = rawMethod(lookup);

/** Rejects with the first failure, when all calls have ended. */
export async function lookUpEach(
  call: CallBytes,
  request: Uint8Array,
  limits: CallLimits,
): Promise<Uint8Array> {
  const { lookupId, records, keyFields } = batchLookup.request.decode(request);
  const results = [];
  for (let at = 0; at < records.length; at += singleLookupsMax) {
    const some = records.slice(at, at + singleLookupsMax);
    const part = { ...limits, records: 1, parts: some.length };
    const ended = await Promise.allSettled(some.map(async (inputRecord) => {
      const one = lookup.request.encode({ lookupId, inputRecord, keyFields });
      const answer = await call(lookupOne, one, part);
      // The call says which record the answer means.
      return { ...lookup.response.decode(answer), originalId: inputRecord.id };
    }));
    for (const each of ended) {
      if (each.status === "rejected") throw each.reason;
      results.push(each.value);
    }
  }
  return batchLookup.response.encode({ results });
}
