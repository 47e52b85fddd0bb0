import { type Infer, list, map, shape, text } from '../../scheme/shapes.ts';

export const userInfo = shape('io.k8s.api.authentication.v1.UserInfo', 'Attributes of an authenticated user.', {
  username: text(1, 'Name that identifies the user among all active users.'),
  uid: text(2, 'Unique identifier of the user. A later user of the same name has a different UID.'),
  groups: list(3, 'string', 'Groups that the user belongs to.', { listType: 'atomic' }),
  extra: map(4, 'string-list', 'Additional attributes that the authenticator provides.'),
});
export type UserInfo = Infer<typeof userInfo>;
