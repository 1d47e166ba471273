// The Fabric clients of transactions.py, which runs this text in a folder of `bevel-tui connect`.
// With `steady`, one client writes every second, and prints each confirmed ID or error as JSON, with its time.
import { createPrivateKey, randomUUID, sign } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import * as grpc from '@grpc/grpc-js';
import { connect, hash } from '@hyperledger/fabric-gateway';

const job = JSON.parse(process.env.JOB);
const settings = JSON.parse(readFileSync('client.settings', 'utf8'));
const [chaincode, name, ...args] = job.call;
if (!name) throw new Error('Fabric needs --call');

const HALF_ORDER = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n / 2n; // of the curve P-256
const key = createPrivateKey(readFileSync(settings.key));

// The SDK signs in JavaScript, which takes CPU time away from nodes on the same machine. Fabric only accepts a low S value.
async function signWithOpenSsl(message) {
  for (;;) {
    const signature = sign('sha256', message, key);
    const lengthOfR = signature[3];
    const s = BigInt(`0x${signature.subarray(6 + lengthOfR).toString('hex')}`);
    if (s <= HALF_ORDER) return signature;
  }
}

const client = new grpc.Client(process.env.PEER_ADDRESS ?? settings.address, grpc.credentials.createSsl(Buffer.from(settings.tlsCa)), {
  'grpc.ssl_target_name_override': settings.host,
  'grpc.max_reconnect_backoff_ms': 2000,
});
const withinAMinute = () => ({ deadline: Date.now() + 60_000 });
const gateway = connect({
  client,
  identity: { mspId: settings.mspId, credentials: readFileSync(settings.certificate) },
  signer: signWithOpenSsl,
  hash: hash.none,
  endorseOptions: withinAMinute,
  submitOptions: withinAMinute,
  commitStatusOptions: withinAMinute,
});
const contract = gateway.getNetwork(job.channel || settings.chaincodes[chaincode] || settings.channel).getContract(chaincode);
const now = () => performance.now() / 1000;

async function write() {
  const commit = await contract.submitAsync(name, { arguments: args.map((text) => text.replaceAll('{key}', randomUUID())) });
  const status = await commit.getStatus();
  if (!status.successful) throw new Error(`The transaction is invalid, with code ${status.code}`);
  return status.transactionId;
}

async function logWrite() {
  const sent = now();
  const outcome = await write().then((transaction) => ({ transaction }), (error) => ({ error: error.message }));
  console.log(JSON.stringify({ time: Date.now() / 1000, seconds: now() - sent, ...outcome }));
}

// A write that reached a dying Raft leader only fails at its deadline, so the next one does not wait for it.
while (job.steady) {
  logWrite();
  await setTimeout(1000);
}

await write(); // opens the connections
const latencies = [];
const errors = [];
const began = now();

async function keepWriting() {
  while (now() - began < job.seconds) {
    if (job.clients === 1) await setTimeout(1000 * Math.random());
    const sent = now();
    await write().then(() => latencies.push(now() - sent), (error) => errors.push(error.message));
  }
}

await Promise.all(Array.from({ length: job.clients }, keepWriting));
console.log(JSON.stringify({ latencies, errors, seconds: now() - began }));
gateway.close();
client.close();
