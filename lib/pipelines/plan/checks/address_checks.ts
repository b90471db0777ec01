/** Checks the stages that name the address of their service, as far as that needs no secret. */
import type { ServiceAddress } from "../../../../proto/messages/router.ts";
import {
  asConveyorError,
  type FieldViolation,
  quote,
} from "../../../base/errors.ts";
import { hasReference } from "../../../connectors/shared/secrets/secret_references.ts";
import { parseAddress } from "../../../core/net/address.ts";
import type { Role } from "../../../core/replicas/statement.ts";
import type { Plan } from "../plan.ts";
import type { ConfigPieces } from "../../../core/topology/config_references.ts";

export interface AddressStage {
  readonly kind: "address";
  readonly stageId: string;
  readonly role: Role | "source";
  readonly address: ServiceAddress;
}

/** Empty if the graph has a fault. */
export function addressStages({ pipeline }: Plan): readonly AddressStage[] {
  return (pipeline?.stages ?? []).flatMap((
    { id: stageId, kind: role, selector: { address } },
  ) =>
    address && role !== "relay"
      ? [{ kind: "address", stageId, role, address }]
      : []
  );
}

/** A stage whose service needs something of the router: an address, or the values of a config. */
export type ServiceStage =
  & { readonly config?: ConfigPieces | undefined }
  & (AddressStage | { readonly kind: "config"; readonly stageId: string });

export function serviceStages(plan: Plan): readonly ServiceStage[] {
  const addressed = addressStages(plan);
  return (plan.pipeline?.stages ?? []).flatMap((
    { id: stageId, selector: { config } },
  ): ServiceStage[] => {
    const stage = addressed.find((each) => each.stageId === stageId);
    if (stage) return [{ ...stage, config }];
    return config ? [{ kind: "config", stageId, config }] : [];
  });
}

/** No fault shows a secret. */
export function addressFaults({ config }: Plan): readonly FieldViolation[] {
  return config.stages.flatMap(({ address }, index) =>
    Object.entries(address ? faultsOf(address) : {}).flatMap((
      [name, description],
    ) =>
      description
        ? [{ field: `stages[${index}].address.${name}`, description }]
        : []
    )
  );
}

function faultsOf(
  { url, token, tls }: ServiceAddress,
): Record<string, string | false | undefined> {
  const stored = (secret = "") =>
    secret !== "" && !hasReference(secret) &&
    "must have ${env:NAME} or ${file:PATH}, because the cluster stores this text";
  return {
    url: !hasReference(url) && urlFault(url),
    token: stored(token),
    "tls.key": stored(tls?.key),
    tls: tls &&
      (/^(http|unix):/.test(url)
        ? `must not be set for ${quote(url)}: use https://`
        : !tls.cert !== !tls.key &&
          'must have both "cert" and "key", or neither'),
  };
}

function urlFault(url: string): string | undefined {
  if (url.includes("@")) return 'must have no user or password: use "token"';
  try {
    parseAddress(url);
  } catch (error) {
    return asConveyorError(error).details[0]!.description;
  }
}
