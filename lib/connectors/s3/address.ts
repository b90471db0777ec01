/**
 * `s3://BUCKET/KEY` with the login, the region and the server that Amazon's own tools would use. Each becomes an
 * option, so the printed pipeline shows it. The order of the logins is botocore's, without the metadata service.
 */
import { notAccepted } from "../../base/errors.ts";
import type { Surroundings } from "../shared/contract/address.ts";
import { loginWays } from "./definition.ts";

/** A profile with none of these has only settings. */
const loginSettings =
  /^(aws_access_key_id|role_arn|credential_process|login_session|sso_\w+)$/;
/** These servers refuse a bucket in the path. */
const virtualHosts = /\.(aliyuncs|myqcloud)\.com\/?$/;
/** An IP address has no names below it. */
const numericHost = /\/\/(\[|[\d.]+([:/]|$))/;
/** The agent of ECS. */
const taskAgent = "http://169.254.170.2";

/** `given` has the options of `--read` or `--write`, whose login wins. */
export function bucketLogin(
  { variables, awsProfiles = {}, fileAt }: Surroundings,
  given: Readonly<Record<string, unknown>>,
): object {
  const value = (...names: string[]) =>
    names.map((name) => variables[name]).find(Boolean);
  const named = given.profile?.toString() ??
    value("AWS_PROFILE", "AWS_DEFAULT_PROFILE");
  const name = named ?? "default", profile = awsProfiles[name] ?? {};
  const services = awsProfiles[`services.${profile.services}`];
  const endpointOf = (service: string) =>
    value(`AWS_ENDPOINT_URL_${service.toUpperCase()}`, "AWS_ENDPOINT_URL") ??
      services?.[`${service}.endpoint_url`] ?? profile.endpoint_url;
  const role_arn = value("AWS_ROLE_ARN"),
    token_file = value("AWS_WEB_IDENTITY_TOKEN_FILE");
  const login = () => {
    const way = loginWays.find((way) => given[way]);
    if (way && way !== "access_key_id") return { [way]: given[way] };
    if (way || value("AWS_ACCESS_KEY_ID")) {
      return {
        access_key_id: reference("AWS_ACCESS_KEY_ID"),
        secret_access_key: reference("AWS_SECRET_ACCESS_KEY"),
        session_token: value("AWS_SESSION_TOKEN") &&
          reference("AWS_SESSION_TOKEN"),
      };
    }
    const assumesRole = profile.role_arn && !profile.web_identity_token_file;
    if (role_arn && token_file && !assumesRole) {
      const sts_url = endpointOf("sts");
      return { web_identity: { role_arn, token_file, sts_url } };
    }
    if (name !== "default" && !awsProfiles[name]) {
      throw notAccepted(name, "it is no profile of ~/.aws: check AWS_PROFILE");
    }
    return Object.keys(profile).some((each) => loginSettings.test(each))
      ? { profile: name }
      : containerLogin(variables) ?? { anonymous: true };
  };
  const endpoint = given.endpoint?.toString() ?? endpointOf("s3");
  const isVirtual = endpoint && (virtualHosts.test(endpoint) ||
    profile["s3.addressing_style"] === "virtual" &&
      !numericHost.test(endpoint));
  const bundle = value("AWS_CA_BUNDLE") ?? profile.ca_bundle;
  const ca = bundle && !endpoint?.startsWith("http://")
    ? fileAt(bundle)
    : undefined;
  return {
    endpoint,
    ...ca?.kind === "file" && { tls: { ca: `\${file:${ca.real}}` } },
    virtual_host: isVirtual || undefined,
    region: value("AWS_REGION", "AWS_DEFAULT_REGION") ?? profile.region,
    ...login(),
  };
}

function reference(variable: string): string {
  return `\${env:${variable}}`;
}

/** Each task has another URL, so a printed pipeline refers to its variable. */
function containerLogin(
  variables: Surroundings["variables"],
): object | undefined {
  const ifSet = (name: string) => variables[name] ? reference(name) : undefined;
  const path = ifSet("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  const url = path
    ? taskAgent + path
    : ifSet("AWS_CONTAINER_CREDENTIALS_FULL_URI");
  if (!url) return undefined;
  const token_file = variables.AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE;
  const token = ifSet("AWS_CONTAINER_AUTHORIZATION_TOKEN");
  return {
    container_credentials: {
      url,
      ...token_file ? { token_file } : token && { token },
    },
  };
}
