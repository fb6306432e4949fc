// The events of /v1/overview/feed; src/Node/Overview/ClusterOverview.cs writes them.

export type Model = "keys" | "assertions" | "timeseries";

export const modelNames: Record<Model, string> = { keys: "Keys", assertions: "Claims", timeseries: "Time series" };

export interface Overview {
  time: number;
  cluster: {
    name: string;
    id: string;
    mode: string;
    sharded: boolean;
    standalone: boolean;
    replication: string;
    role: "active" | "sealed" | "copying" | "standby";
    /** Only a standby has it. */
    lagSeconds?: number;
  };
  self: string;
  safety: { level: "safe" | "degraded" | "unavailable"; summary: string; findings: Finding[] };
  nodes: ClusterNode[];
  models: Copies[];
  migrations: Migration[];
  events: ClusterEvent[];
}

export interface Finding {
  severity: "error" | "warning" | "note";
  code: string;
  text: string;
  advice?: string;
}

/** A copy of a shard of keys. */
export interface KeyMember {
  address: string;
  keyRole: "primary" | "replica" | "none";
  /** Of its shard; first and last. */
  slots: [number, number][];
}

export interface ClusterNode extends KeyMember {
  id: string;
  api: string | null;
  zone: string;
  version: string | null;
  commit?: string | null;
  maxFeatureLevel?: number | null;
  state: "alive" | "suspect" | "dead" | "left";
  reachable: boolean;
  ready: boolean;
  notReady: string[];
  raft: "leader" | "voter" | "learner" | "none";
  /** Present where a node holds copies of several shards. */
  members?: KeyMember[];
  assertionRanges: number;
  timeseriesRanges: number;
  uptimeSeconds: number | null;
  keys: number | null;
  claims: number | null;
  samples: Sample[];
}

export interface Sample extends Record<Model, { perSecond: number; p99Seconds: number | null }> {
  time: number;
  lagSeconds: number;
  memoryBytes: number;
  cpu: number;
  diskFreeBytes: number;
}

export interface Copies {
  model: Model;
  enabled: boolean;
  ranges: number;
  underReplicated: number;
  unavailable: number;
  unwritable: number;
  copiesWanted: number;
  fewestCopies: number;
}

export interface Migration {
  model: Model;
  from: string | null;
  to: string;
  what: string;
  phase: string;
  progress: number | null;
}

export interface ClusterEvent {
  time: number;
  severity: "info" | "warning" | "error";
  node: string | null;
  text: string;
}

export const isUp = (node: ClusterNode): boolean => node.state === "alive" && node.reachable;
