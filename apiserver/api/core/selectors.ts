import { type Infer, list, shape, text } from '../../scheme/shapes.ts';

export const nodeSelectorRequirement = shape(
  'io.k8s.api.core.v1.NodeSelectorRequirement',
  'A requirement on a label or field of a node.',
  {
    key: text(1, 'Label key or field name that the requirement applies to.', { required: true }),
    operator: text(2, "Relation of the key's value to `values`: In, NotIn, Exists, DoesNotExist, Gt or Lt.", {
      required: true,
      enum: ['DoesNotExist', 'Exists', 'Gt', 'In', 'Lt', 'NotIn'],
    }),
    values: list(
      3,
      'string',
      'Values to compare with: at least one for In and NotIn, none for Exists and DoesNotExist, and a single ' +
        'integer for Gt and Lt.',
      { listType: 'atomic' },
    ),
  },
);
export type NodeSelectorRequirement = Infer<typeof nodeSelectorRequirement>;

export const nodeSelectorTerm = shape(
  'io.k8s.api.core.v1.NodeSelectorTerm',
  'Matches the nodes that meet all of its requirements. An empty term matches no nodes.',
  {
    matchExpressions: list(1, nodeSelectorRequirement, 'Requirements on the labels of the node.', {
      listType: 'atomic',
    }),
    matchFields: list(
      2,
      nodeSelectorRequirement,
      'Requirements on the fields of the node. Only `metadata.name` is supported.',
      { listType: 'atomic' },
    ),
  },
  { mapType: 'atomic' },
);
export type NodeSelectorTerm = Infer<typeof nodeSelectorTerm>;

export const nodeSelector = shape(
  'io.k8s.api.core.v1.NodeSelector',
  'Selects the nodes that match at least one of its terms.',
  {
    nodeSelectorTerms: list(
      1,
      nodeSelectorTerm,
      'Alternative terms, of which a node must match one. At least one is required.',
      { required: true, listType: 'atomic' },
    ),
  },
  { mapType: 'atomic' },
);
export type NodeSelector = Infer<typeof nodeSelector>;

export const topologySelectorLabelRequirement = shape(
  'io.k8s.api.core.v1.TopologySelectorLabelRequirement',
  'A requirement that a topology label has one of the given values.',
  {
    key: text(1, 'Key of the topology label.', { required: true }),
    values: list(2, 'string', 'Allowed values of the label. At least one is required.', {
      required: true,
      listType: 'atomic',
    }),
  },
);
export type TopologySelectorLabelRequirement = Infer<typeof topologySelectorLabelRequirement>;

export const topologySelectorTerm = shape(
  'io.k8s.api.core.v1.TopologySelectorTerm',
  'Matches the topology domains that meet all of its requirements. An empty term matches none.',
  {
    matchLabelExpressions: list(
      1,
      topologySelectorLabelRequirement,
      'Requirements on topology labels, all of which must be met.',
      { listType: 'atomic' },
    ),
  },
  { mapType: 'atomic' },
);
export type TopologySelectorTerm = Infer<typeof topologySelectorTerm>;
