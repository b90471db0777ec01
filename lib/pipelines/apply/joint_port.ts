/** Sends a joint change to a router. */
import type { MessageInit } from "../../../proto/codec.ts";
import type {
  ChangePipelinesRequest,
  ChangePipelinesResponse,
} from "../../../proto/messages/joint_changes.ts";

export type JointRequest = MessageInit<ChangePipelinesRequest>;

export interface JointPort {
  change(request: JointRequest): Promise<ChangePipelinesResponse>;
  warn(warning: string): void;
}

/** Passes the warnings of the answer on. */
export async function changeJointly(
  port: JointPort,
  request: JointRequest,
): Promise<ChangePipelinesResponse> {
  const answer = await port.change(request);
  for (const warning of answer.warnings) port.warn(warning);
  return answer;
}
