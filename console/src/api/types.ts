// The messages of proto/rollway/v1 as JSON. A 64-bit integer is a string, and bytes are base64.

export type Int64 = string;
export type ByPartition = Record<string, Int64>;

export const numberOf = (n?: Int64) => (n === undefined ? undefined : Number(n));

/** Unknown if a part is. */
export const sumOf = (parts: (Int64 | number | undefined)[]) =>
  parts.includes(undefined) ? undefined : parts.reduce<number>((sum, n) => sum + Number(n), 0);

export interface Cold {
  bytes: Int64;
  waitingBytes: Int64;
  dueMs: Int64;
  unknownPartitions: number;
}

export interface Node {
  id: number;
  host: string;
  port: number;
  rack: string;
  up: boolean;
  fenced: boolean;
  maintenance: boolean;
  drained: boolean;
  roomBytes?: Int64;
  leaders: number;
  replicas: number;
  diskBytes?: Int64;
  freeBytes?: Int64;
  storedBytes?: Int64;
}

export interface Move {
  topic: string;
  partition: number;
  replicas: number[];
  adding: number[];
  removing: number[];
  bytes?: Int64;
  copiedBytes?: Int64;
  obstacle: string;
  leader?: number;
}

export interface Cluster {
  clusterId: string;
  nodeId: number;
  version: string;
  controllerId?: number;
  nodes: Node[];
  problems: string[];
  causes: string[];
  warnings: string[];
  notes: string[];
  topics: number;
  partitions: number;
  moves: Move[];
  cold?: Cold;
  user: string;
}

export interface Access {
  nodeId: number;
  user: string;
  whyNoChanges: string;
  cluster: string[];
  topic: string[];
  group: string[];
  ingests: boolean;
  tiers: boolean;
  enforced: boolean;
}

export interface Console {
  node: number;
  host: string;
  url: string;
}

export interface Voter {
  id: number;
  lag?: Int64;
  silentMs?: Int64;
}

export interface Disk {
  path: string;
  diskBytes?: Int64;
  freeBytes?: Int64;
  storedBytes?: Int64;
  problem: string;
}

export interface Replica {
  topic: string;
  partition: Partition;
}

export interface Steps {
  stepMs: number;
  count: number;
  endMs: Int64;
  incomplete: number[];
}

export interface TopicHistory {
  name: string;
  recordsIn: Int64[];
  bytesIn: Int64[];
  bytesOut: Int64[];
}

export interface GroupHistory {
  name: string;
  lag: Int64[];
  lagSeconds: Int64[];
}

export interface ClientUsage {
  user: string;
  clientId: string;
  software: string;
  topic: string;
  connections: Int64;
  bytesIn: Int64;
  bytesOut: Int64;
  bytesInPerSecond: Int64;
  bytesOutPerSecond: Int64;
  throttledBy: string[];
}

export interface NodeTraffic {
  node: number;
  steps: { endMs: Int64; recordsIn: Int64; bytesIn: Int64; bytesOut: Int64; freeBytes?: Int64 }[];
}

export interface Topic {
  name: string;
  id: string;
  internal: boolean;
  deadLetters: boolean;
  partitions: number;
  replicationFactor: number;
  underReplicated: number;
  offline: number;
  bytes?: Int64;
  startOffsets?: Int64;
  endOffsets?: Int64;
  cleanupPolicy?: string;
  retentionMs?: Int64;
  retentionBytes?: Int64;
  cold?: Cold;
}

export interface Partition {
  index: number;
  leader?: number;
  replicas: number[];
  inSync: number[];
  adding: number[];
  removing: number[];
  start?: Int64;
  end?: Int64;
  bytes?: Int64;
  cold?: Cold;
}

export interface Setting {
  name: string;
  value?: string;
  source: string;
  readOnly: boolean;
  doc: string;
}

export interface DeletedTopic {
  name: string;
  id: string;
  partitions: number;
  deletedMs: Int64;
  keptUntilMs: Int64;
}

export interface TopicDetail {
  topic: Topic;
  partitions: Partition[];
  settings: Setting[];
  /** The latest of the subjects TOPIC-key and TOPIC-value. */
  keySchemaId?: number;
  valueSchemaId?: number;
}

export interface Header {
  name: string;
  value?: string;
}

export interface StoredRecord {
  key?: string;
  value?: string;
  headers: Header[];
  timeMs: Int64;
  partition: number;
  offset: Int64;
  /** These come with `decode`. */
  keyJson?: string;
  valueJson?: string;
  keySchemaId?: number;
  valueSchemaId?: number;
  keyMessage?: string;
  valueMessage?: string;
  decodeError?: string;
  deadLetter?: { reason: string };
}

/** Without a topic, the dead letter cannot be replayed. */
export interface Replay {
  topic: string;
  partition?: number;
  record: StoredRecord;
}

export interface TopicPartitions {
  topic: string;
  partitions: number[];
}

export interface Group {
  name: string;
  type: string;
  state: string;
  members?: number;
  topics: string[];
  lag?: Int64;
}

export interface Member {
  id: string;
  clientId: string;
  host: string;
  assignment: TopicPartitions[];
}

export interface GroupOffset {
  topic: string;
  partition: number;
  committed: Int64;
  end?: Int64;
  lag?: Int64;
  lagMs?: Int64;
  uncommitted?: Int64;
}

export interface GroupDetail {
  group: Group;
  members: Member[];
  offsets: GroupOffset[];
}

export interface Transaction {
  id: string;
  state: string;
  producerId: Int64;
  ageMs?: Int64;
  timeoutMs: number;
  partitions: TopicPartitions[];
}

export interface User {
  name: string;
  mechanisms: string[];
}

export interface Acl {
  principal: string;
  host: string;
  deny: boolean;
  operation: string;
  resourceType: string;
  resource: string;
  prefix: boolean;
  warning?: string;
}

export interface PrefixLimits {
  prefix: string;
  limits: Record<string, string>;
  partitions: Int64;
  bytes?: Int64;
  full: boolean;
}

export interface Quota {
  entity: { type: string; name?: string }[];
  rates: Record<string, string>;
}

/** What each method answers, as far as the pages look at it. */
export interface Answers {
  GetCluster: Cluster;
  GetAccess: Access;
  ListConsoles: { consoles: Console[] };
  GetQuorum: { leader: number; epoch: number; voters: Voter[] };
  GetNode: { disks: Disk[]; replicas: Replica[]; hiddenReplicas: number };
  GetNodeSettings: { settings: Setting[] };
  MayStop: { mayStop: boolean; reasons: string[]; unavoidable: boolean };
  SetMaintenance: unknown;
  ElectLeaders: { elected: number; failed: number; problems: string[] };
  MovePartition: unknown;
  CancelMove: unknown;
  GetTraffic: { stepMs: number; nodes: NodeTraffic[]; missing: number[] };
  ListClients: { clients: ClientUsage[]; missing: { node: number; reason: string }[] };
  ListTopics: { topics: Topic[] };
  GetTopic: TopicDetail;
  GetTopicHistory: { steps: Steps; topics: TopicHistory[] };
  CreateTopic: unknown;
  AlterTopic: unknown;
  TrimTopic: unknown;
  DeleteTopic: unknown;
  ListDeletedTopics: { topics: DeletedTopic[] };
  UndeleteTopic: unknown;
  EraseDeletedTopic: unknown;
  ListGroups: { groups: Group[]; problems: string[] };
  GetGroup: GroupDetail;
  GetGroupHistory: { steps: Steps; groups: GroupHistory[] };
  GetGroupSettings: { settings: Setting[] };
  ResetOffsets: { before: ByPartition; after: ByPartition };
  DeleteGroup: unknown;
  ListTransactions: { transactions: Transaction[]; problems: string[] };
  ListUsers: { users: User[] };
  SetUser: unknown;
  DeleteUser: unknown;
  ListAcls: { enforced: boolean; acls: Acl[] };
  CreateAcl: { acl: Acl };
  DeleteAcl: unknown;
  ListQuotas: { quotas: Quota[] };
  SetQuota: unknown;
  ListLimits: { prefixes: PrefixLimits[] };
  SetLimits: unknown;
  Produce: { partitions: number[]; offsets: Int64[] };
  Read: {
    records: StoredRecord[];
    replays: Replay[];
    next: ByPartition;
    starts: ByPartition;
    ends: ByPartition;
  };
}
