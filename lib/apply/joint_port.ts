/** Sends a joint change to a router, or warns that the cluster cannot make it. */
import type { MessageInit } from "../../proto/codec.ts";
import type {
  ChangePipelinesRequest,
  ChangePipelinesResponse,
} from "../../proto/messages/joint_changes.ts";
import { Code, hasCode, quote } from "../base/errors.ts";
import { answers } from "../base/released_texts.ts";

export type JointRequest = MessageInit<ChangePipelinesRequest>;

export interface JointPort {
  change(request: JointRequest): Promise<ChangePipelinesResponse>;
  warn(warning: string): void;
}

/** Resolves with undefined if the caller must change the pipelines one by one. */
export async function tryJointly(
  port: JointPort,
  request: JointRequest,
  readerIds: readonly string[],
): Promise<ChangePipelinesResponse | undefined> {
  try {
    const answer = await port.change(request);
    for (const warning of answer.warnings) port.warn(warning);
    return answer;
  } catch (error) {
    if (!hasCode(error, Code.Unimplemented, Code.FailedPrecondition)) {
      throw error;
    }
    // Only `apply` is released in this form. The other commands can wait for a missing router.
    if (!request.apply && error.message.includes(answers.unknownVersion)) {
      throw error;
    }
    const reason = error.code === Code.Unimplemented
      ? "The router must be updated to change them together"
      : error.message;
    const ids = readerIds.map((id) => quote(id)).join(", ");
    port.warn(
      `Pipelines ${ids} share a source, but change one by one. ` +
        `If the source sends meanwhile, some of them miss records. ${reason}`,
    );
    return undefined;
  }
}
