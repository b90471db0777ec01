/** Calls a service under another name. Only a service that registers must turn that call away, so no answer is wrong. */
import { Code, hasCode } from "../../../base/errors.ts";
import {
  holderIn,
  serviceHeader,
  serviceMetadata,
} from "../../../core/net/service_header.ts";
import { rawMethod } from "../../../../proto/service.ts";
import {
  lookupService,
  sinkService,
  sourceService,
  transformService,
} from "../../../../proto/services.ts";
import { type Finding, ok } from "./finding.ts";
import { checkerName, type Trial } from "./trial.ts";

/** These methods change nothing and cost nothing. A service must check the header even if it lacks them. */
const questions = {
  transform: rawMethod(transformService.methods.getCapabilities),
  lookup: rawMethod(lookupService.methods.getCapabilities),
  sink: rawMethod(sinkService.methods.getCapacity),
  source: rawMethod(sourceService.methods.getWatermark),
} as const;

export async function tryOtherName(
  { transport }: Trial,
  role: keyof typeof questions,
): Promise<Finding> {
  const method = questions[role];
  const metadata = serviceMetadata(`${checkerName}-other`);
  const error = await transport.unary(method, new Uint8Array(0), { metadata })
    .then(() => undefined, (thrown: unknown) => thrown);
  if (holderIn(error)) {
    return ok("name", "It turns away calls for another service.");
  }
  const text = hasCode(error, Code.Unavailable)
    ? `It turns away calls for another service, but without its own name in the trailer ${serviceHeader}. ` +
      "The router cannot tell that from a failure."
    : `It ignores the header ${serviceHeader} in ${
      method.path.split("/").at(-1)
    }. ` +
      "If it registers, it can get the records of a service that had its address before.";
  return ok("name", text);
}
