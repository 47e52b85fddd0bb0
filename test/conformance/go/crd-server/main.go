// Command crd-server is the part of kube-apiserver that serves CRDs and their objects, without authentication or
// admission. Its arguments are the address to listen on and the URL of an etcd.
package main

import (
	"context"
	"log"
	"net"
	"net/http"
	"os"

	"k8s.io/apiextensions-apiserver/pkg/apiserver"
	definitions "k8s.io/apiextensions-apiserver/pkg/generated/openapi"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apiserver/pkg/authorization/authorizerfactory"
	"k8s.io/apiserver/pkg/endpoints/openapi"
	"k8s.io/apiserver/pkg/registry/generic"
	"k8s.io/apiserver/pkg/server"
	"k8s.io/apiserver/pkg/storage/storagebackend"
	"k8s.io/apiserver/pkg/util/compatibility"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
)

func main() {
	address, etcd := os.Args[1], os.Args[2]
	listener, err := net.Listen("tcp", address)
	if err != nil {
		log.Fatal(err)
	}
	crds, err := configure(address, etcd).Complete().New(server.NewEmptyDelegate())
	if err != nil {
		log.Fatal(err)
	}
	crds.GenericAPIServer.RunPostStartHooks(context.Background())
	log.Fatal(http.Serve(listener, crds.GenericAPIServer.Handler))
}

func configure(address, etcd string) *apiserver.Config {
	config := server.NewRecommendedConfig(apiserver.Codecs)
	config.ExternalAddress = address
	config.LoopbackClientConfig = &rest.Config{Host: "http://" + address, QPS: -1}
	config.EffectiveVersion = compatibility.DefaultBuildEffectiveVersion()
	config.Authorization.Authorizer = authorizerfactory.NewAlwaysAllowAuthorizer()
	config.MergedResourceConfig = apiserver.DefaultAPIResourceConfigSource()
	namer := openapi.NewDefinitionNamer(apiserver.Scheme, scheme.Scheme)
	config.OpenAPIV3Config = server.DefaultOpenAPIV3Config(definitions.GetOpenAPIDefinitions, namer)
	version := schema.GroupVersion{Group: "apiextensions.k8s.io", Version: "v1"}
	config.RESTOptionsGetter = storage{etcd, apiserver.Codecs.LegacyCodec(version)}
	return &apiserver.Config{
		GenericConfig: config,
		ExtraConfig:   apiserver.ExtraConfig{CRDRESTOptionsGetter: storage{etcd, unstructured.UnstructuredJSONScheme}},
	}
}

// storage keeps objects in etcd, without a watch cache.
type storage struct {
	etcd  string
	codec runtime.Codec
}

func (s storage) GetRESTOptions(resource schema.GroupResource, _ runtime.Object) (generic.RESTOptions, error) {
	config := storagebackend.NewDefaultConfig("/registry", s.codec)
	config.Transport.ServerList = []string{s.etcd}
	return generic.RESTOptions{
		StorageConfig:  config.ForResource(resource),
		Decorator:      generic.UndecoratedStorage,
		ResourcePrefix: resource.Group + "/" + resource.Resource,
	}, nil
}
