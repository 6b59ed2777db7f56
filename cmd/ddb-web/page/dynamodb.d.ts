// The parts of DynamoDB's API that the page reads.  Numbers and binaries in items are strings.

interface Value {
  S?: string;
  N?: string;
  B?: string;
  BOOL?: boolean;
  NULL?: true;
  SS?: string[];
  NS?: string[];
  BS?: string[];
  L?: Value[];
  M?: Item;
}
type Type = keyof Value;
type Item = Record<string, Value>;

interface Throughput {
  ReadCapacityUnits: number;
  WriteCapacityUnits: number;
}
type KeySchema = { AttributeName: string; KeyType: "HASH" | "RANGE" }[];

interface Index {
  IndexName: string;
  KeySchema: KeySchema;
  Projection: { ProjectionType: string; NonKeyAttributes?: string[] };
  IndexStatus?: string;
  IndexSizeBytes?: number;
  ItemCount?: number;
}

interface Table {
  TableName: string;
  TableStatus: string;
  TableArn?: string;
  KeySchema: KeySchema;
  AttributeDefinitions: { AttributeName: string; AttributeType: Type }[];
  CreationDateTime?: number;
  ItemCount?: number;
  TableSizeBytes?: number;
  ProvisionedThroughput?: Throughput;
  BillingModeSummary?: { BillingMode: string };
  DeletionProtectionEnabled?: boolean;
  StreamSpecification?: { StreamEnabled: boolean; StreamViewType?: string };
  LocalSecondaryIndexes?: Index[];
  GlobalSecondaryIndexes?: Index[];
  VectorIndexes?: (Omit<Index, "KeySchema"> & { VectorAttribute: { AttributeName: string } })[];
  Replicas?: { RegionName: string }[];
}

interface Page {
  Items?: Item[];
  ScannedCount?: number;
  LastEvaluatedKey?: Item;
  NextToken?: string;
  ConsumedCapacity?: { CapacityUnits?: number };
}

interface Backup {
  TableName: string;
  BackupArn: string;
  BackupName: string;
  BackupStatus: string;
  BackupCreationDateTime: number;
  BackupSizeBytes?: number;
}

interface Recovery {
  PointInTimeRecoveryStatus: string;
  EarliestRestorableDateTime?: number;
  LatestRestorableDateTime?: number;
}

interface StreamRecord {
  eventName: "INSERT" | "MODIFY" | "REMOVE";
  userIdentity?: object;
  dynamodb: { ApproximateCreationDateTime: number; Keys: Item; OldImage?: Item; NewImage?: Item };
}

interface Answers {
  ListTables: { TableNames: string[]; LastEvaluatedTableName?: string };
  DescribeTable: { Table: Table };
  DescribeTimeToLive: { TimeToLiveDescription: { TimeToLiveStatus: string; AttributeName?: string } };
  DescribeContinuousBackups: { ContinuousBackupsDescription: { PointInTimeRecoveryDescription?: Recovery } };
  ListBackups: { BackupSummaries?: Backup[]; LastEvaluatedBackupArn?: string };
  GetItem: { Item?: Item };
  UpdateItem: { Attributes: Item };
  Query: Page;
  Scan: Page;
  ExecuteStatement: Page;
  PutItem: unknown;
  DeleteItem: unknown;
  CreateTable: unknown;
  UpdateTable: unknown;
  DeleteTable: unknown;
  UpdateTimeToLive: unknown;
  UpdateContinuousBackups: unknown;
  CreateBackup: unknown;
  DeleteBackup: unknown;
  RestoreTableFromBackup: unknown;
}
