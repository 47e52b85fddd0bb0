import {
  type FieldError,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  fieldTooLong,
} from '../../errors.ts';
import { dns1123Label, dns1123Subdomain } from '../../scheme/names.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { immutable } from '../meta/rules.ts';
import { type IngressClass, type IngressClassParametersReference, ingressClass } from './ingress-class.ts';
import { validateTypedReference } from './typed-reference.ts';

/** IngressClass. Source: Kubernetes networking/v1, registry/networking/ingressclass. */
export const ingressClasses = defineKind(ingressClass, {
  plural: 'ingressclasses',
  scope: 'Cluster',
  metadataChecks: { onUpdate: ['create', 'update'] },
  olderVersions: { v1beta1: {} },
  generationOf: ({ spec }) => spec,
  defaults: ({ spec }) => {
    if (spec.parameters !== undefined) spec.parameters.scope ??= 'Cluster';
  },
  validate: validateIngressClass,
  validateUpdate: (next, old) => [
    ...immutable(next.spec.controller ?? '', old.spec.controller ?? '', 'spec.controller'),
    ...validateIngressClass(next),
  ],

  columns: [
    { ...nameColumn, of: nameText },
    column('Controller', 'Controller that implements the class.', ({ spec }) => spec.controller ?? ''),
    column(
      'Parameters',
      'Reference to an object with additional configuration for the ingress controller.',
      parametersText,
    ),
    ageColumn,
  ],
});

function nameText({ metadata }: IngressClass): string {
  const isDefault = metadata.annotations?.['ingressclass.kubernetes.io/is-default-class'] === 'true';
  return `${metadata.name ?? ''}${isDefault ? ' (default)' : ''}`;
}

function parametersText({ spec }: IngressClass): string {
  if (spec.parameters === undefined) return '<none>';
  const { apiGroup, kind = '', name = '' } = spec.parameters;
  return `${kind}${apiGroup === undefined ? '' : `.${apiGroup}`}/${name}`;
}

const MAX_CONTROLLER = 250;
const PATH = "[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+";
const PATH_RE = new RegExp(`^${PATH}$`);

function validateIngressClass({ spec }: IngressClass): readonly FieldError[] {
  const { controller = '', parameters } = spec;
  return [
    ...(controller.length > MAX_CONTROLLER ? [fieldTooLong('spec.controller', MAX_CONTROLLER)] : []),
    ...domainPrefixedPath(controller, 'spec.controller'),
    ...(parameters === undefined ? [] : validateParameters(parameters, 'spec.parameters')),
  ];
}

/** `example.com/controller`. Source: apimachinery IsDomainPrefixedPath. */
function domainPrefixedPath(value: string, field: string): readonly FieldError[] {
  if (value === '') return [fieldRequired(field, '')];
  const slash = value.indexOf('/');
  const host = value.slice(0, slash);
  const path = value.slice(slash + 1);
  if (slash < 1 || path === '')
    return [fieldInvalid(field, value, 'must be a domain-prefixed path (such as "acme.io/foo")')];
  const errors = dns1123Subdomain(host).map((text) => fieldInvalid(field, host, text));
  if (!PATH_RE.test(path))
    errors.push(fieldInvalid(field, path, `Invalid path (regex used for validation is '${PATH}')`));
  return errors;
}

function validateParameters(parameters: IngressClassParametersReference, field: string): readonly FieldError[] {
  const { scope, namespace } = parameters;
  const errors = [...validateTypedReference(parameters, field)];
  if (scope === undefined || scope === null) return [...errors, fieldRequired(`${field}.scope`, '')];
  if (scope === 'Cluster') {
    if (namespace !== undefined)
      errors.push(fieldForbidden(`${field}.namespace`, "`parameters.scope` is set to 'Cluster'"));
  } else if (scope !== 'Namespace') errors.push(fieldNotSupported(`${field}.scope`, scope, ['Cluster', 'Namespace']));
  else if (namespace === undefined)
    errors.push(fieldRequired(`${field}.namespace`, "`parameters.scope` is set to 'Namespace'"));
  else errors.push(...dns1123Label(namespace).map((text) => fieldInvalid(`${field}.namespace`, namespace, text)));
  return errors;
}
