import { decodePem, parseCertificate } from '../../pki/pem-field.ts';
import { validateClientConfig } from '../api/admissionregistration/webhook-rules.ts';
import type { CustomResourceConversion, CustomResourceDefinition } from '../api/apiextensions/crd-schema.ts';
import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported, fieldRequired } from '../errors.ts';
import { dns1035Label } from '../scheme/names.ts';
import { isTrue } from './conditions.ts';

// kube-apiserver's messages have the internal names of these fields.
const CLIENT_CONFIG = 'spec.conversion.webhookClientConfig';
const REVIEW_VERSIONS = 'spec.conversion.conversionReviewVersions';
const STRATEGY = 'spec.conversion.strategy';

/** Validates spec.conversion. Source: apiextensions validateCustomResourceConversion. */
export function conversionErrors(
  { spec }: CustomResourceDefinition,
  old: CustomResourceDefinition | undefined,
): readonly FieldError[] {
  if (spec.conversion === undefined) return [];
  const { strategy, webhook } = spec.conversion;
  const errors: FieldError[] = [];
  if (strategy !== 'None' && spec.preserveUnknownFields)
    errors.push(fieldInvalid(STRATEGY, strategy, 'must be None if spec.preserveUnknownFields is true'));
  if (strategy === 'Webhook') return errors.concat(webhookErrors(spec.conversion, old));
  if (strategy === '') errors.push(fieldRequired(STRATEGY, ''));
  else if (strategy !== 'None') errors.push(fieldNotSupported(STRATEGY, strategy, ['None', 'Webhook']));
  const why = 'should not be set when strategy is not set to Webhook';
  if (webhook?.clientConfig !== undefined) errors.push(fieldForbidden(CLIENT_CONFIG, why));
  if (reviewVersionsOf(spec.conversion).length > 0) errors.push(fieldForbidden(REVIEW_VERSIONS, why));
  return errors;
}

function webhookErrors(
  conversion: CustomResourceConversion,
  old: CustomResourceDefinition | undefined,
): readonly FieldError[] {
  const clientConfig = conversion.webhook?.clientConfig;
  // Installers create a CRD with a placeholder and inject the bundle later. A CRD that is in use may not get a bad one.
  const checksBundle = old !== undefined && isTrue(old, 'Established') && !caBundleProblem(old.spec.conversion);
  const problem = checksBundle ? caBundleProblem(conversion) : undefined;
  return [
    ...(clientConfig === undefined
      ? [fieldRequired(CLIENT_CONFIG, 'required when strategy is set to Webhook')]
      : validateClientConfig(clientConfig, CLIENT_CONFIG)),
    ...(problem === undefined ? [] : [fieldInvalid(`${CLIENT_CONFIG}.caBundle`, clientConfig?.caBundle, problem)]),
    ...reviewVersionErrors(reviewVersionsOf(conversion), reviewVersionsOf(old?.spec.conversion)),
  ];
}

/** Returns why the caBundle of a conversion webhook has no usable certificate; undefined if it has one or is unset. */
export function caBundleProblem(conversion: CustomResourceConversion | undefined): string | undefined {
  const bundle = conversion?.webhook?.clientConfig?.caBundle ?? '';
  if (bundle === '') return undefined;
  const blocks = decodePem(Buffer.from(bundle, 'base64')).filter(({ label }) => label === 'CERTIFICATE');
  if (blocks.some(({ bytes }) => parseCertificate(bytes) !== undefined)) return undefined;
  const why = blocks.length > 0 ? 'failed to parse certificate' : 'unable to parse bytes as PEM block';
  return `unable to load root certificates: ${why}`;
}

const reviewVersionsOf = (conversion: CustomResourceConversion | undefined): readonly string[] =>
  conversion?.webhook?.conversionReviewVersions ?? [];

const hasKnownVersion = (versions: readonly string[]): boolean => versions.some((v) => v === 'v1' || v === 'v1beta1');

function reviewVersionErrors(versions: readonly string[], old: readonly string[]): readonly FieldError[] {
  if (versions.length === 0) return [fieldRequired(REVIEW_VERSIONS, '')];
  const seen = new Set<string>();
  const errors = versions.flatMap((version, i) => {
    const problems = seen.has(version) ? ['duplicate version'] : dns1035Label(version);
    seen.add(version);
    return problems.map((why) => fieldInvalid(`${REVIEW_VERSIONS}[${i}]`, version, why));
  });
  if (!hasKnownVersion(versions) && (old.length === 0 || hasKnownVersion(old)))
    errors.push(fieldInvalid(REVIEW_VERSIONS, versions, 'must include at least one of v1, v1beta1'));
  return errors;
}
