// The types of etcd's messages. `schema.ts` has their fields.

import type { PagedList } from "./paged_list.ts";
import { ENUMS, type MessageName, type MESSAGES } from "./schema.ts";

/** An integer of 64 bits. A decoded one is a number whenever that is a safe integer. */
export type Int64 = number | bigint;

/** The named values of enumerations. A decoded request may have any other number, too. */
export const {
  AlarmAction,
  AlarmType,
  CompareResult,
  CompareTarget,
  EventType,
  FilterType,
  ServingStatus,
  SortOrder,
  SortTarget,
} = ENUMS;

/**
 * A message that was decoded. It has every scalar and list; nested messages and the members of a `oneof`
 * may be absent. Its bytes never change, but may be a part of a larger buffer.
 */
export type Decoded<Name extends MessageName> =
  & {
    readonly [
      Field in keyof DeclaredFields<Name> as IsOptional<Name, Field> extends true ? never : Field
    ]: DecodedValue<TypeOf<Name, Field>>;
  }
  & {
    readonly [
      Field in keyof DeclaredFields<Name> as IsOptional<Name, Field> extends true ? Field : never
    ]?: DecodedValue<TypeOf<Name, Field>>;
  };

/** A message to encode. Every field may be absent. Bytes may be a binary string, as a key of the store is. */
export type Encodable<Name extends MessageName> = {
  readonly [Field in keyof DeclaredFields<Name>]?: EncodableValue<TypeOf<Name, Field>> | undefined;
};

type DeclaredFields<Name extends MessageName> = typeof MESSAGES[Name];

type TypeOf<Name extends MessageName, Field extends keyof DeclaredFields<Name>> =
  DeclaredFields<Name>[Field] extends readonly [number, infer Type, ...unknown[]] ? Type : never;

type IsOptional<Name extends MessageName, Field extends keyof DeclaredFields<Name>> =
  TypeOf<Name, Field> extends MessageName | `${string}?` ? true : false;

type DecodedValue<Type> = Type extends `${infer Item}[]` ? readonly DecodedValue<Item>[]
  : Type extends `${infer Member}?` ? DecodedValue<Member>
  : Type extends MessageName ? Decoded<Type>
  : Type extends "bytes" ? Uint8Array
  : ScalarFieldValue<Type>;

type EncodableValue<Type> = Type extends `${infer Item}[]` ?
    | readonly EncodableValue<Item>[]
    | (Item extends "KeyValue" | "Event" ? PagedList<EncodableValue<Item>> : never)
  : Type extends `${infer Member}?` ? EncodableValue<Member>
  : Type extends MessageName ? Encodable<Type>
  : Type extends "bytes" ? Uint8Array | string
  : ScalarFieldValue<Type>;

type ScalarFieldValue<Type> = Type extends "int64" | "uint64" ? Int64
  : Type extends "bool" ? boolean
  : Type extends "string" ? string
  : number;

export type RangeRequest = Decoded<"RangeRequest">;
export type PutRequest = Decoded<"PutRequest">;
export type DeleteRangeRequest = Decoded<"DeleteRangeRequest">;
export type Compare = Decoded<"Compare">;
export type RequestOp = Decoded<"RequestOp">;
export type TxnRequest = Decoded<"TxnRequest">;
export type WatchRequest = Decoded<"WatchRequest">;
export type WatchCreateRequest = Decoded<"WatchCreateRequest">;
export type LeaseGrantRequest = Decoded<"LeaseGrantRequest">;
export type CampaignRequest = Decoded<"CampaignRequest">;
export type ProclaimRequest = Decoded<"ProclaimRequest">;

export type EmptyResponse = Encodable<"EmptyResponse">;
export type ResponseHeader = Encodable<"ResponseHeader">;
export type KeyValue = Encodable<"KeyValue">;
export type RangeResponse = Encodable<"RangeResponse">;
export type PutResponse = Encodable<"PutResponse">;
export type DeleteRangeResponse = Encodable<"DeleteRangeResponse">;
export type ResponseOp = Encodable<"ResponseOp">;
export type TxnResponse = Encodable<"TxnResponse">;
export type WatchResponse = Encodable<"WatchResponse">;
export type Event = Encodable<"Event">;
export type LeaseKeepAliveResponse = Encodable<"LeaseKeepAliveResponse">;
export type LeaseLeasesResponse = Encodable<"LeaseLeasesResponse">;
export type LeaseStatus = Encodable<"LeaseStatus">;
export type LeaderResponse = Encodable<"LeaderResponse">;
export type AlarmMember = Encodable<"AlarmMember">;
