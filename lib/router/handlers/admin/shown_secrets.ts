/** Only a caller that may apply a pipeline gets the secrets that are written into one. */
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import type { CallContext } from "../../../core/net/rpc/handler.ts";
import { withoutSecrets } from "../../../pipelines/plan/hidden_secrets.ts";

export function configFor(
  { role, reach }: CallContext,
  config: PipelineConfig,
): PipelineConfig {
  return role === "viewer" || reach ? withoutSecrets(config) : config;
}
