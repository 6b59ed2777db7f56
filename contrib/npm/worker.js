// A setup file: each worker signs with its own key, so a cluster that isolates gives it its own tables.
const worker = process.env.VITEST_POOL_ID ?? process.env.JEST_WORKER_ID;

if (worker && process.env.DDB_TEST_ENDPOINT) process.env.AWS_ACCESS_KEY_ID = `worker${worker}`;
