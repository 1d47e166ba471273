// etcd for the control planes of the tests. Debian and conda-forge only have 3.4, which lacks features of Kubernetes' watches.
package main

import (
	"os"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

func main() {
	etcdmain.Main(os.Args)
}
