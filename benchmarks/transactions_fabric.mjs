// The Fabric clients of transactions.py, which runs this text in a folder of `bevel-tui connect`.
import { createPrivateKey, randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import * as grpc from '@grpc/grpc-js';
import { connect, hash, signers } from '@hyperledger/fabric-gateway';

const job = JSON.parse(process.env.JOB);
const settings = JSON.parse(readFileSync('client.settings', 'utf8'));
const [chaincode, name, ...args] = job.call;
if (!name) throw new Error('Fabric needs --call');

const client = new grpc.Client(process.env.PEER_ADDRESS ?? settings.address, grpc.credentials.createSsl(Buffer.from(settings.tlsCa)), {
  'grpc.ssl_target_name_override': settings.host,
});
const withinAMinute = () => ({ deadline: Date.now() + 60_000 });
const gateway = connect({
  client,
  identity: { mspId: settings.mspId, credentials: readFileSync(settings.certificate) },
  signer: signers.newPrivateKeySigner(createPrivateKey(readFileSync(settings.key))),
  hash: hash.sha256,
  endorseOptions: withinAMinute,
  submitOptions: withinAMinute,
  commitStatusOptions: withinAMinute,
});
const contract = gateway.getNetwork(job.channel || settings.chaincodes[chaincode] || settings.channel).getContract(chaincode);
const write = () => contract.submitTransaction(name, ...args.map((text) => text.replaceAll('{key}', randomUUID())));
const now = () => performance.now() / 1000;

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
