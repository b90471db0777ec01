/** Checks the registration of a sidecar. A request that every node refuses must not be sent to each of them. */
import type { RegisterSidecarRequest } from "../../../../proto/messages/sidecar.ts";
import type { Sidecar } from "../../../../proto/messages/state.ts";
import { dialUrl } from "../../../base/address_forms.ts";
import { Code, ConveyorError, notAccepted } from "../../../base/errors.ts";
import { requiredString } from "../../../base/options.ts";
import { refusalError } from "../../../core/cluster/state/answer.ts";
import { badSize } from "../../../core/cluster/state/service_rules.ts";
import { checkedSidecar } from "../../../core/cluster/state/sidecar_rules.ts";
import type { Reach } from "../../../core/net/access/reach.ts";
import { leaseTtlOf } from "../lease_ttl.ts";

/** `reach` is undefined for a node token. */
export function sidecarOf(
  request: RegisterSidecarRequest,
  registrationId: string,
  reach: Reach | undefined,
): Sidecar {
  const { sidecarId, podName, namespace } = request;
  requiredString("sidecar_id", sidecarId);
  const sidecar: Sidecar = {
    sidecarId,
    podName,
    namespace,
    // An address that no pod can dial is refused now, before records are sent there.
    endpoint: dialUrl("sidecar_endpoint", request.sidecarEndpoint),
    services: request.localServices,
    registrationId,
    leaseTtlMs: leaseTtlOf(request.heartbeatInterval),
    registeredAtMs: 0,
    expired: false,
    draining: false,
    unhealthy: [],
    told: {},
    toldDraining: false,
    ...reach && { secret: secretIn(request), only: `${reach.patterns}` },
  };
  const checked = checkedSidecar(sidecar, 0);
  const traits = sidecar.services.map((each) => each.traits);
  const bad = "refusal" in checked
    ? checked
    : badSize("local_services.traits", traits);
  if (bad) throw refusalError(`register sidecar "${sidecarId}"`, bad.refusal);
  return sidecar;
}

function secretIn({ secret, localServices }: RegisterSidecarRequest): string {
  if (secret === undefined || localServices.some(({ traits }) => !traits)) {
    throw new ConveyorError(
      Code.PermissionDenied,
      "Cannot register the sidecar: its version needs a token of the role node; update it to use the role sidecar",
    );
  }
  if (/^[\w-]{32,256}$/.test(secret)) return secret;
  throw notAccepted("secret", "must have 32 to 256 letters, digits, _ or -");
}
