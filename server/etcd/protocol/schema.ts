// The messages of etcd's v3 API. Their types, their Protocol Buffers and their JSON follow from this table.
//
// A field is its number, its type and, unless that is the snake case of ours, its name in etcd. `[]` marks
// a list, and `?` a member of the message's `oneof`.

/** The values of each enumeration, by their names in etcd. */
export const ENUMS = {
  SortOrder: { NONE: 0, ASCEND: 1, DESCEND: 2 },
  SortTarget: { KEY: 0, VERSION: 1, CREATE: 2, MOD: 3, VALUE: 4 },
  CompareResult: { EQUAL: 0, GREATER: 1, LESS: 2, NOT_EQUAL: 3 },
  CompareTarget: { VERSION: 0, CREATE: 1, MOD: 2, VALUE: 3, LEASE: 4 },
  EventType: { PUT: 0, DELETE: 1 },
  FilterType: { NOPUT: 0, NODELETE: 1 },
  AlarmAction: { GET: 0, ACTIVATE: 1, DEACTIVATE: 2 },
  AlarmType: { NONE: 0, NOSPACE: 1, CORRUPT: 2 },
  ServingStatus: { UNKNOWN: 0, SERVING: 1, NOT_SERVING: 2 },
} as const;

const header = [1, "ResponseHeader"] as const;

/** The fields of each message, in the order of their numbers. */
export const MESSAGES = {
  EmptyRequest: {},
  EmptyResponse: { header },
  ResponseHeader: {
    clusterId: [1, "uint64"],
    memberId: [2, "uint64"],
    revision: [3, "int64"],
    raftTerm: [4, "uint64"],
  },
  KeyValue: {
    key: [1, "bytes"],
    createRevision: [2, "int64"],
    modRevision: [3, "int64"],
    version: [4, "int64"],
    value: [5, "bytes"],
    lease: [6, "int64"],
  },

  RangeRequest: {
    key: [1, "bytes"],
    rangeEnd: [2, "bytes"],
    limit: [3, "int64"],
    revision: [4, "int64"],
    sortOrder: [5, "SortOrder"],
    sortTarget: [6, "SortTarget"],
    serializable: [7, "bool"],
    keysOnly: [8, "bool"],
    countOnly: [9, "bool"],
    minModRevision: [10, "int64"],
    maxModRevision: [11, "int64"],
    minCreateRevision: [12, "int64"],
    maxCreateRevision: [13, "int64"],
  },
  RangeResponse: { header, kvs: [2, "KeyValue[]"], more: [3, "bool"], count: [4, "int64"] },
  PutRequest: {
    key: [1, "bytes"],
    value: [2, "bytes"],
    lease: [3, "int64"],
    prevKv: [4, "bool"],
    ignoreValue: [5, "bool"],
    ignoreLease: [6, "bool"],
  },
  PutResponse: { header, prevKv: [2, "KeyValue"] },
  DeleteRangeRequest: { key: [1, "bytes"], rangeEnd: [2, "bytes"], prevKv: [3, "bool"] },
  DeleteRangeResponse: { header, deleted: [2, "int64"], prevKvs: [3, "KeyValue[]"] },
  Compare: {
    result: [1, "CompareResult"],
    target: [2, "CompareTarget"],
    key: [3, "bytes"],
    version: [4, "int64?"],
    createRevision: [5, "int64?"],
    modRevision: [6, "int64?"],
    value: [7, "bytes?"],
    lease: [8, "int64?"],
    rangeEnd: [64, "bytes"],
  },
  RequestOp: {
    requestRange: [1, "RangeRequest?"],
    requestPut: [2, "PutRequest?"],
    requestDeleteRange: [3, "DeleteRangeRequest?"],
    requestTxn: [4, "TxnRequest?"],
  },
  ResponseOp: {
    responseRange: [1, "RangeResponse?"],
    responsePut: [2, "PutResponse?"],
    responseDeleteRange: [3, "DeleteRangeResponse?"],
    responseTxn: [4, "TxnResponse?"],
  },
  TxnRequest: {
    compare: [1, "Compare[]"],
    success: [2, "RequestOp[]"],
    failure: [3, "RequestOp[]"],
  },
  TxnResponse: { header, succeeded: [2, "bool"], responses: [3, "ResponseOp[]"] },
  CompactionRequest: { revision: [1, "int64"], physical: [2, "bool"] },

  WatchRequest: {
    createRequest: [1, "WatchCreateRequest?"],
    cancelRequest: [2, "WatchCancelRequest?"],
    progressRequest: [3, "EmptyRequest?"],
  },
  WatchCreateRequest: {
    key: [1, "bytes"],
    rangeEnd: [2, "bytes"],
    startRevision: [3, "int64"],
    progressNotify: [4, "bool"],
    filters: [5, "FilterType[]"],
    prevKv: [6, "bool"],
    watchId: [7, "int64"],
    fragment: [8, "bool"],
  },
  WatchCancelRequest: { watchId: [1, "int64"] },
  WatchResponse: {
    header,
    watchId: [2, "int64"],
    created: [3, "bool"],
    canceled: [4, "bool"],
    compactRevision: [5, "int64"],
    cancelReason: [6, "string"],
    fragment: [7, "bool"],
    events: [11, "Event[]"],
  },
  Event: { type: [1, "EventType"], kv: [2, "KeyValue"], prevKv: [3, "KeyValue"] },

  LeaseGrantRequest: { ttl: [1, "int64", "TTL"], id: [2, "int64", "ID"] },
  LeaseGrantResponse: { header, id: [2, "int64", "ID"], ttl: [3, "int64", "TTL"] },
  LeaseRevokeRequest: { id: [1, "int64", "ID"] },
  LeaseKeepAliveRequest: { id: [1, "int64", "ID"] },
  LeaseKeepAliveResponse: { header, id: [2, "int64", "ID"], ttl: [3, "int64", "TTL"] },
  LeaseTimeToLiveRequest: { id: [1, "int64", "ID"], keys: [2, "bool"] },
  LeaseTimeToLiveResponse: {
    header,
    id: [2, "int64", "ID"],
    ttl: [3, "int64", "TTL"],
    grantedTtl: [4, "int64", "grantedTTL"],
    keys: [5, "bytes[]"],
  },
  LeaseLeasesResponse: { header, leases: [2, "LeaseStatus[]"] },
  LeaseStatus: { id: [1, "int64", "ID"] },

  LockRequest: { name: [1, "bytes"], lease: [2, "int64"] },
  LockResponse: { header, key: [2, "bytes"] },
  UnlockRequest: { key: [1, "bytes"] },

  LeaderKey: { name: [1, "bytes"], key: [2, "bytes"], rev: [3, "int64"], lease: [4, "int64"] },
  CampaignRequest: { name: [1, "bytes"], lease: [2, "int64"], value: [3, "bytes"] },
  CampaignResponse: { header, leader: [2, "LeaderKey"] },
  ProclaimRequest: { leader: [1, "LeaderKey"], value: [2, "bytes"] },
  LeaderRequest: { name: [1, "bytes"] },
  LeaderResponse: { header, kv: [2, "KeyValue"] },
  ResignRequest: { leader: [1, "LeaderKey"] },

  MemberListRequest: { linearizable: [1, "bool"] },
  MemberListResponse: { header, members: [2, "Member[]"] },
  Member: {
    id: [1, "uint64", "ID"],
    name: [2, "string"],
    peerUrls: [3, "string[]", "peerURLs"],
    clientUrls: [4, "string[]", "clientURLs"],
    isLearner: [5, "bool", "isLearner"],
  },

  StatusResponse: {
    header,
    version: [2, "string"],
    dbSize: [3, "int64", "dbSize"],
    leader: [4, "uint64"],
    raftIndex: [5, "uint64", "raftIndex"],
    raftTerm: [6, "uint64", "raftTerm"],
    raftAppliedIndex: [7, "uint64", "raftAppliedIndex"],
    errors: [8, "string[]"],
    dbSizeInUse: [9, "int64", "dbSizeInUse"],
    isLearner: [10, "bool", "isLearner"],
  },
  AlarmRequest: {
    action: [1, "AlarmAction"],
    memberId: [2, "uint64", "memberID"],
    alarm: [3, "AlarmType"],
  },
  AlarmResponse: { header, alarms: [2, "AlarmMember[]"] },
  AlarmMember: { memberId: [1, "uint64", "memberID"], alarm: [2, "AlarmType"] },
  SnapshotResponse: { header, remainingBytes: [2, "uint64"], blob: [3, "bytes"] },
  MoveLeaderRequest: { targetId: [1, "uint64", "targetID"] },

  AuthenticateRequest: { name: [1, "string"], password: [2, "string"] },
  AuthenticateResponse: { header, token: [2, "string"] },
  AuthStatusResponse: { header, enabled: [2, "bool"], authRevision: [3, "uint64", "authRevision"] },
  AuthRoleListResponse: { header, roles: [2, "string[]"] },

  HealthCheckRequest: { service: [1, "string"] },
  HealthCheckResponse: { status: [1, "ServingStatus"] },
} as const;

/** The name of a message. */
export type MessageName = keyof typeof MESSAGES;
