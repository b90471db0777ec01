/**
 * The logins of the user who runs `once`, `copy` or `peek`, from single providers of AWS's SDK. Its default chain
 * would ask the metadata service of any machine without keys. Only the main thread has the user's variables.
 */
import { Agent } from "node:https";
import process from "node:process";
import { getCACertificates } from "node:tls";
import { fromIni } from "@aws-sdk/credential-provider-ini";
import { parseKnownFiles } from "@smithy/core/config";
import { fromInstanceMetadataSource } from "@smithy/credential-provider-imds";
import { requireCertificateCheck } from "../../../base/certificate_check.ts";
import type { AwsProfiles } from "../contract/address.ts";
import type { DatedKeys, UserLogin } from "./aws_options.ts";
import { awsRequestMs } from "./limits.ts";

const instanceSource = "Ec2InstanceMetadata";

/** Only the SDK knows whether a profile needs a request. */
class VerifyingAgent extends Agent {
  override createConnection(
    ...args: Parameters<Agent["createConnection"]>
  ): ReturnType<Agent["createConnection"]> {
    requireCertificateCheck();
    return super.createConnection(...args);
  }
}

export function awsProfiles(): Promise<AwsProfiles> {
  return parseKnownFiles({ ignoreCache: true });
}

export async function userKeys(
  { profile, region, ca }: UserLogin,
): Promise<DatedKeys> {
  // These providers do not look at the variable.
  const isOff = /^true$/i.test(process.env.AWS_EC2_METADATA_DISABLED ?? "");
  const sources = profile
    ? credentialSources(profile, await awsProfiles())
    : [instanceSource];
  if (isOff && sources.includes(instanceSource)) {
    throw new Error("AWS_EC2_METADATA_DISABLED forbids the metadata service");
  }
  // The provider for containers takes no agent.
  if (sources.includes("EcsContainer") && containerHasTls()) {
    requireCertificateCheck();
  }
  const provider = profile === undefined
    ? fromInstanceMetadataSource({ timeout: awsRequestMs })
    : fromIni({
      profile,
      ignoreCache: true,
      // Without a region, or in the mode "auto", a client asks the metadata service.
      parentClientConfig: { region, profile },
      clientConfig: {
        profile,
        defaultsMode: "standard",
        requestHandler: {
          requestTimeout: awsRequestMs,
          throwOnRequestTimeout: true,
          httpsAgent: new VerifyingAgent(
            ca ? { ca: [...getCACertificates(), ca] } : {},
          ),
        },
      },
      mfaCodeProvider() {
        throw new Error(
          'it needs an MFA code. Set the variables that "aws configure export-credentials --format env" prints',
        );
      },
    });
  const { accessKeyId, secretAccessKey, sessionToken, expiration } =
    await provider();
  return {
    accessKeyId,
    secretAccessKey,
    ...sessionToken && { sessionToken },
    expiresMs: expiration?.getTime() ?? Infinity,
  };
}

/** Each `credential_source` of the profile and of its source profiles. */
function credentialSources(profile: string, profiles: AwsProfiles): string[] {
  const sources: string[] = [];
  const names = new Set([profile]);
  for (const name of names) {
    const { credential_source, source_profile } = profiles[name] ?? {};
    if (credential_source) sources.push(credential_source);
    if (source_profile) names.add(source_profile);
  }
  return sources;
}

function containerHasTls(): boolean {
  const url = process.env.AWS_CONTAINER_CREDENTIALS_FULL_URI ?? "";
  return URL.parse(url)?.protocol === "https:";
}
