// Pure: no I/O, no clock, no randomness.
/** Reads the settings for spans from the standard environment variables of OpenTelemetry. */
import { invalidArgument } from "../../base/errors.ts";
import type { Sampling } from "../flow/traces/sampler.ts";

type Texts = Readonly<Record<string, string>>;

export interface ExportSettings {
  /** For gRPC, only the scheme, the host and the port. */
  readonly url: string;
  readonly isGrpc: boolean;
  readonly headers: Texts;
  /** Attributes of the process. */
  readonly resource: Texts;
  readonly sampling: Sampling;
}

/** A variable. Its text is empty if it is not set. */
interface Variable {
  readonly name: string;
  readonly text: string;
}

const protocols = ["http/protobuf", "grpc"];
const samplers = ["always_on", "always_off", "traceidratio"];
const parentBased = "parentbased_";
/** Replaces a value that may have a secret. */
const hidden = "(not shown)";

/** Undefined if tracing is off. Throws InvalidArgument with the name of a wrong variable. */
export function exportSettingsOf(
  read: (name: string) => string | undefined,
): ExportSettings | undefined {
  const variable = (name: string): Variable => ({
    name,
    text: read(name)?.trim() ?? "",
  });
  const ofExporter = (suffix: string): Variable => {
    const own = variable(`OTEL_EXPORTER_OTLP_TRACES_${suffix}`);
    return own.text ? own : variable(`OTEL_EXPORTER_OTLP_${suffix}`);
  };
  const endpoint = ofExporter("ENDPOINT");
  if (
    endpoint.text === "" ||
    variable("OTEL_SDK_DISABLED").text.toLowerCase() === "true" ||
    !/^$|\botlp\b/i.test(variable("OTEL_TRACES_EXPORTER").text)
  ) return undefined;
  const isGrpc = choiceOf(ofExporter("PROTOCOL"), protocols) === "grpc";
  const { text: serviceName } = variable("OTEL_SERVICE_NAME");
  return {
    url: urlOf(endpoint, isGrpc),
    isGrpc,
    headers: headersOf(ofExporter("HEADERS")),
    resource: {
      ...Object.fromEntries(pairsOf(variable("OTEL_RESOURCE_ATTRIBUTES"))),
      ...serviceName && { "service.name": serviceName },
    },
    sampling: samplingOf(
      variable("OTEL_TRACES_SAMPLER"),
      variable("OTEL_TRACES_SAMPLER_ARG"),
    ),
  };
}

function urlOf({ name, text }: Variable, isGrpc: boolean): string {
  const url = URL.parse(text);
  if (!url || !/^https?:$/.test(url.protocol) || url.username || url.password) {
    const rule = "must be an http:// or https:// URL without credentials";
    throw invalidArgument(name, rule, text.includes("@") ? hidden : text);
  }
  if (isGrpc) return `${url.protocol}//${hostOf(url)}`;
  if (!name.includes("_TRACES_")) {
    url.pathname = url.pathname.replace(/\/?$/, "/v1/traces");
  }
  return url.href;
}

/** The host with its port, even if that is the default. */
export function hostOf({ protocol, hostname, port }: URL): string {
  return `${hostname}:${port || (protocol === "https:" ? 443 : 80)}`;
}

/** The first choice is the default. */
function choiceOf(
  { name, text }: Variable,
  choices: readonly string[],
): string {
  const choice = text.toLowerCase() || choices[0]!;
  if (choices.includes(choice)) return choice;
  throw invalidArgument(name, `must be one of ${choices.join(", ")}`, text);
}

function samplingOf(sampler: Variable, { name, text }: Variable): Sampling {
  const choice = choiceOf(sampler, [
    ...samplers.map((each) => parentBased + each),
    ...samplers,
  ]);
  const ratio = choice.endsWith("ratio")
    ? Number(text || 1)
    : Number(choice.endsWith("_on"));
  if (!(ratio >= 0 && ratio <= 1)) {
    throw invalidArgument(name, "must be a number from 0 to 1", text);
  }
  return { followsParent: choice.startsWith(parentBased), ratio };
}

function headersOf(variable: Variable): Texts {
  return Object.fromEntries(
    pairsOf(variable).map(([key, value]) => {
      if (/^[\w.-]+$/.test(key) && /^[ -~]*$/.test(value)) {
        return [key.toLowerCase(), value];
      }
      throw invalidArgument(
        variable.name,
        "must have valid HTTP headers",
        hidden,
      );
    }),
  );
}

function pairsOf({ name, text }: Variable): (readonly [string, string])[] {
  return text.split(",").filter((pair) => pair.trim() !== "").map((pair) => {
    const [, key, encoded = ""] = /^([^=]+)=(.*)$/s.exec(pair.trim()) ?? [];
    const value = decoded(encoded.trim());
    if (key !== undefined && value !== undefined) return [key.trim(), value];
    throw invalidArgument(
      name,
      "must be key=value,… with percent-encoded values",
      hidden,
    );
  });
}

function decoded(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}
