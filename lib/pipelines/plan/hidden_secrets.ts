/** A pipeline as it is shown to a caller that may not apply it. The options' schema says which values are secret. */
import type {
  ConnectorConfig,
  PipelineConfig,
  Stage,
} from "../../../proto/messages/router.ts";
import { keysIn } from "../../base/secret_parts.ts";
import { definitionOf } from "../../connectors/connectors.ts";
import type { GroupType } from "../../connectors/shared/contract/option.ts";
import {
  hiddenMark,
  hiddenOptions,
  hiddenSecret,
  hiddenUrl,
} from "../../connectors/shared/secrets/hidden_texts.ts";

export function withoutSecrets(config: PipelineConfig): PipelineConfig {
  const { stages, buffer, deadLetter } = config;
  return {
    ...config,
    stages: stages.map(hiddenStage),
    ...buffer && { buffer: hiddenConnector(buffer) },
    ...deadLetter?.connector && {
      deadLetter: {
        ...deadLetter,
        connector: hiddenConnector(deadLetter.connector),
      },
    },
  };
}

type Work = Partial<Pick<Stage, "connector" | "address" | "function">>;

/** True if a secret is the mark. Another option can have that text, as a query that masks a card does. */
export function hasHiddenSecret({ connector, address }: Work): boolean {
  const text = JSON.stringify({ connector, address });
  if (!text.includes(hiddenMark)) return false;
  const probe = "probe~of~mark";
  const probed: Work = JSON.parse(text.replaceAll(hiddenMark, probe));
  const count = (work: Work): number =>
    JSON.stringify(work).split(probe).length;
  return count(hiddenStage(probed)) < count(probed);
}

/** The keys that are written into the options, each behind its mark. A server can quote them in an error. */
export function writtenKeys(
  { name, options }: ConnectorConfig,
): [mark: string, key: string][] {
  const shown = hiddenConnector({ name, options }).options;
  if (shown === options || shown === hiddenMark) return [];
  return textsIn(JSON.parse(options)).flatMap(keysIn)
    .filter((key) => !shown.includes(JSON.stringify(key).slice(1, -1)))
    .map((key) => [hiddenMark, key]);
}

function textsIn(value: unknown): string[] {
  if (typeof value === "string") return [value];
  return Object.values(value ?? {}).flatMap(textsIn);
}

function hiddenStage<Part extends Work>(stage: Part): Part {
  const { connector, address, function: code } = stage;
  if (connector) return { ...stage, connector: hiddenConnector(connector) };
  if (code) {
    const secrets = hiddenOptions(code.secrets, undefined) as Stage["config"];
    return { ...stage, function: { ...code, secrets } };
  }
  if (!address) return stage;
  const { url, token, tls } = address;
  return {
    ...stage,
    address: {
      ...address,
      url: hiddenUrl(url),
      token: hiddenSecret(token),
      ...tls && { tls: { ...tls, key: hiddenSecret(tls.key) } },
    },
  };
}

function hiddenConnector(connector: ConnectorConfig): ConnectorConfig {
  let given: unknown;
  try {
    given = JSON.parse(connector.options || "{}");
  } catch {
    return { ...connector, options: hiddenMark };
  }
  const options = JSON.stringify(hiddenOptions(given, typeOf(connector.name)));
  // The stored text can have digits that a number would round.
  const isSame = options === JSON.stringify(given);
  return isSame ? connector : { ...connector, options };
}

/** The options of all roles together. A secret of one role is a secret in all. */
function typeOf(name: string): GroupType | undefined {
  const definition = definitionOf(name);
  if (!definition) return undefined;
  const entries = [definition.source, definition.sink, definition.lookup]
    .flatMap((spec) => Object.entries(spec?.options.type.fields ?? {}));
  const addresses = entries.filter(([, { type }]) => type.address);
  const secrets = entries.filter(([, { secret }]) => secret);
  return {
    kind: "group",
    fields: Object.fromEntries([...entries, ...addresses, ...secrets]),
  };
}
