/** The wire types of fields that are neither messages nor enums. */
export type ScalarType = 'bool' | 'int32' | 'uint32' | 'int64' | 'uint64' | 'string' | 'bytes';

/** A field of a message, as the JSON mapping needs it. */
export interface JsonField {
  readonly number: number;
  /** The name in the .proto file, such as `range_end`. */
  readonly name: string;
  readonly type: ScalarType | 'message' | 'enum';
  /** The name of the message or enum, for those two types. */
  readonly of?: string;
  readonly repeated?: true;
  /** The full name of the oneof that the field belongs to. */
  readonly oneof?: string;
}

/** The fields of each message, by message name and in .proto order. */
export type JsonMessages = Readonly<Record<string, readonly JsonField[]>>;

/** The values of each enum, by enum name. */
export type JsonEnums = Readonly<Record<string, Readonly<Record<string, number>>>>;

/** A method that is served as JSON over HTTP. */
export interface JsonMethod {
  /** `/package.Service/Name` */
  readonly path: string;
  /** The HTTP paths at which it accepts POST. */
  readonly post: readonly string[];
  readonly request: string;
  readonly response: string;
}
