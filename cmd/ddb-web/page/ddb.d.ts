// What ddb-web and the commands behind it answer, and the types that the page's modules share.

interface Session {
  version: string;
  endpoint: string;
  region: string;
  access_key: string;
  read_only: boolean;
  options: string[];
  home?: string;
  cluster: boolean;
  cluster_why?: string;
  local: null | "shared" | "separate";
  namespace: string;
}

interface Owner {
  access_key: string;
  region: string;
  tables: number;
  exact: boolean;
  own: boolean;
}
interface Output {
  lines: string[];
  messages: string;
  code: number | null;
}
interface Feed extends Output {
  cursor: string;
  missed: number;
  restarted?: boolean;
  ready: boolean;
}

interface Partition {
  group: number;
  items?: number;
  bytes?: number;
  replicas: { node: string; up: boolean; role?: string }[];
}
interface StorageNode {
  name: string;
  zone: string;
  up: boolean;
  wanted: string;
  pressure?: number;
}
interface Host {
  host: string;
  state: string;
  free_bytes: number | null;
}

interface Status {
  verdict?: string;
  processes: { name: string; up: boolean; state?: string; host?: string }[];
  troubles: { text: string }[];
  warnings?: string[];
  notes?: string[];
  hosts?: Host[];
  cluster?: null | {
    nodes?: StorageNode[];
    catalogue?: Partition;
    tables?: {
      name: string;
      partitions?: Partition[];
      global_indexes?: { name: string; partitions?: Partition[] }[];
    }[];
  };
}

interface Load {
  table?: string;
  partition: number;
  reads: number;
  writes: number | null;
  no_split?: string;
}
interface Traffic {
  time: string;
  requests: number;
  p99_ms: number;
  throttled: number;
  failed: number;
  refused: number;
}
interface ClusterEvent {
  time: string;
  kind: string;
  text: string;
}

interface Trace {
  time: string;
  operation: string;
  tables: string[];
  status: number;
  outcome: string;
  ms: number;
  index?: string;
  statement?: string;
  message?: string;
  fault?: string;
  units?: number;
  read?: number;
  returned?: number;
  written?: number;
  unprocessed?: number;
  access_key?: string;
}

/** JSON whose numbers keep their digits. */
type Json = null | boolean | string | { digits: string } | Json[] | Map<string, Json>;
type Child = Node | string | false | null | undefined | Child[];
type Query = Record<string, string | string[] | false | null | undefined>;
interface KeyAttribute {
  name: string;
  type: Type;
  sort: boolean;
}

/** A command line of ddb.  `onHome`: the command reads the home, and takes no endpoint. */
interface Command {
  name: string;
  operands?: string[];
  options?: string[];
  onHome?: boolean;
}

/** What a view gets.  It lasts until the URL changes, which aborts `signal`. */
interface View {
  session: Session;
  params: URLSearchParams;
  signal: AbortSignal;
  show(...content: Child[]): void;
  showCommand(command: Command): void;
  /** A view sets this if leaving it could lose the user's work. */
  isDirty?: () => boolean;
}
