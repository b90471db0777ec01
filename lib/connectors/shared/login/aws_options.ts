/**
 * The options that log in to AWS: keys, or a role. A role names its token file and its endpoint, so the
 * operator grants it like any other file and host. No variable, profile or metadata service is a default.
 */
import { quote } from "../../../base/errors.ts";
import type { Breach } from "../../../core/topology/faults.ts";
import type { Uses } from "../contract/facts.ts";
import { headerValue, httpUrl } from "../http/http_options.ts";
import {
  group,
  hostOf,
  optional,
  required,
  secret,
  text,
  type ValuesOf,
} from "../contract/option.ts";

export const awsRegion = text(
  'must be a region such as "eu-west-1"',
  (name) => /^[\w-]+$/.test(name),
);

export const awsLoginFields = {
  access_key_id: optional(headerValue, "The id of the access key."),
  secret_access_key: secret(optional(text(), "The secret of the access key.")),
  session_token: secret(
    optional(headerValue, "For temporary keys, which are not renewed."),
  ),
  web_identity: optional(
    group({
      role_arn: required(text(), "The role to assume."),
      token_file: required(text(), "The file with the identity token."),
      sts_url: optional(httpUrl, "The URL of the token service.", {
        unset: "Amazon's, by `region`",
      }),
    }),
    "In place of keys: a role for an OpenID Connect token.",
  ),
  container_credentials: optional(
    group(
      {
        url: required(httpUrl, "The endpoint that has the credentials."),
        token: secret(optional(headerValue, "The header `Authorization`.")),
        token_file: optional(text(), "A file with `token`."),
      },
      ({ token, token_file }) =>
        token !== undefined && token_file !== undefined
          ? 'must have "token" or "token_file", not both'
          : undefined,
    ),
    "In place of keys: the role of an ECS task or an EKS pod.",
  ),
};

export interface AwsKeys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

export interface DatedKeys extends AwsKeys {
  /** On the wall clock. Infinity for keys that do not expire. */
  readonly expiresMs: number;
}

/** A login of the user who runs the command. */
export interface UserLogin {
  /** Undefined for the role of the EC2 instance. */
  readonly profile: string | undefined;
  readonly region: string;
  /** Further authorities that verify STS and SSO, as PEM text. */
  readonly ca?: string | undefined;
  /** The secret of the keys that the caller wants to replace. */
  readonly spentSecret: string | undefined;
}

export type AwsLogin = ValuesOf<typeof awsLoginFields> & {
  readonly profile?: string | undefined;
  readonly instance_role?: boolean | undefined;
  readonly region: string;
  /** These authorities also verify the endpoint of a role. */
  readonly tls?: { readonly ca: string | undefined } | undefined;
};

export const awsLoginWays = [
  "access_key_id",
  "web_identity",
  "container_credentials",
];

/** A login needs exactly one of the options in `all`. */
export function awsLoginConflict(
  login: Readonly<Record<string, unknown>>,
  all: readonly string[] = awsLoginWays,
): Breach | undefined {
  const has = (name: string) => (login[name] ?? false) !== false;
  const ways = all.filter(has).map(quote), names = all.map(quote);
  if (ways.length !== 1) {
    const last = names.pop();
    return {
      rule: `must have one of ${names.join(", ")} and ${last}`,
      found: ways.join(" and ") || "none",
    };
  }
  if (has("access_key_id")) {
    return has("secret_access_key")
      ? undefined
      : 'has "access_key_id", which needs "secret_access_key"';
  }
  const extra = (["secret_access_key", "session_token"] as const).find(has);
  return extra && `has "${extra}", which needs "access_key_id"`;
}

/** The regions outside amazonaws.com, by the start of their names. */
const domains = [
  ["cn-", "amazonaws.com.cn"],
  ["eusc-", "amazonaws.eu"],
  ["us-iso-", "c2s.ic.gov"],
  ["us-isob-", "sc2s.sgov.gov"],
  ["us-isof-", "csp.hci.ic.gov"],
  ["eu-isoe-", "cloud.adc-e.uk"],
] as const;

export function awsHost(service: string, region: string): string {
  const found = domains.find(([start]) => region.startsWith(start));
  return `${service}.${region}.${found?.[1] ?? "amazonaws.com"}`;
}

/** The URL that gives the credentials of the role. Undefined for keys. */
export function roleUrl(login: AwsLogin): string | undefined {
  const { web_identity: identity, container_credentials, region } = login;
  return identity
    ? identity.sts_url ?? `https://${awsHost("sts", region)}`
    : container_credentials?.url;
}

export function awsUses(login: AwsLogin): Required<Uses> {
  const url = roleUrl(login);
  const path = (login.web_identity ?? login.container_credentials)?.token_file;
  return { hosts: url ? [hostOf(url)] : [], paths: path ? [path] : [] };
}

/** Escapes a part of a URL as the signature of AWS does. */
export function escaped(text: string): string {
  return encodeURIComponent(text).replace(
    /[!'()*]/g,
    (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}
