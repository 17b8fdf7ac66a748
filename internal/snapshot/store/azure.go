package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	azcloud "github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// azure is the cloudClient for a container of Azure Blob Storage.
type azure struct{ container *container.Client }

// azureClouds maps the domain of a storage account to its Azure cloud.
var azureClouds = map[string]azcloud.Configuration{
	"blob.core.windows.net": azcloud.AzurePublic, "blob.storage.azure.net": azcloud.AzurePublic,
	"blob.core.usgovcloudapi.net": azcloud.AzureGovernment, "blob.core.chinacloudapi.cn": azcloud.AzureChina,
}

func connectAzure(_ context.Context, at v1alpha2.SnapshotLocation, access Access, httpClient *http.Client) (cloudClient, error) {
	endpoint, err := url.Parse(at.Azure.Endpoint)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadLocation, err)
	}
	if err := checkAzureEndpoint(at.Azure.Endpoint, access); err != nil {
		return nil, err
	}
	address := endpoint.JoinPath(url.PathEscape(at.Azure.Container)).String()
	options := &container.ClientOptions{Transport: httpClient, Retry: policy.RetryOptions{MaxRetries: cloudAttempts - 1}}
	var a azure
	switch key, sas := access.value(task.AzureKey), access.value(task.AzureSASToken); {
	case at.Azure.WorkloadIdentity != nil:
		var creds azcore.TokenCredential
		if creds, err = azureIdentity(at.Azure, access, options.ClientOptions); err == nil {
			a.container, err = container.NewClient(address, creds, options)
		}
	case key != "":
		creds, invalid := container.NewSharedKeyCredential(accountOf(endpoint), key)
		if invalid != nil {
			return nil, fmt.Errorf("%w: %s must be the key alone, in base64, and not a connection string", ErrDenied, task.AzureKey)
		}
		a.container, err = container.NewClientWithSharedKeyCredential(address, creds, options)
	case sas != "":
		a.container, err = azureWithToken(address, sas, options)
	default:
		err = fmt.Errorf("%w: the Secret has neither %s nor %s", ErrDenied, task.AzureKey, task.AzureSASToken)
	}
	return a, err
}

// checkAzureEndpoint lets the Secret's owner pin the endpoint. Otherwise the author of a manifest could send the credentials anywhere.
func checkAzureEndpoint(endpoint string, access Access) error {
	allowed := access.value(task.AzureEndpoint)
	if allowed != "" && !strings.EqualFold(strings.TrimSuffix(allowed, "/"), strings.TrimSuffix(endpoint, "/")) {
		return fmt.Errorf("%w: %s in the Secret names another endpoint", ErrDenied, task.AzureEndpoint)
	}
	return nil
}

func azureWithToken(address, sas string, options *container.ClientOptions) (*container.Client, error) {
	sas = sas[strings.Index(sas, "?")+1:] // the portal shows the token alone, after a question mark, and in a URL
	fields, _ := url.ParseQuery(sas)      // Azure validates the rest
	if fields.Get("spr") == "https" && !strings.HasPrefix(address, "https://") {
		return nil, fmt.Errorf("%w: the SAS token allows only an https:// endpoint", ErrDenied)
	}
	return container.NewClientWithNoCredential(address+"?"+sas, options)
}

// accountOf returns the name of the storage account. Emulators have it in the path.
func accountOf(endpoint *url.URL) string {
	account, _, _ := strings.Cut(endpoint.Hostname(), ".")
	return cmp.Or(strings.Trim(endpoint.Path, "/"), strings.TrimSuffix(account, "-secondary"))
}

func azureIdentity(at *v1alpha2.AzureLocation, access Access, options azcore.ClientOptions) (azcore.TokenCredential, error) {
	if _, err := access.identityToken(); err != nil {
		return nil, err
	}
	for domain, cloud := range azureClouds {
		if isHTTPSInDomain(at.Endpoint, domain) {
			options.Cloud = cloud
			return azidentity.NewClientAssertionCredential(at.WorkloadIdentity.TenantID, at.WorkloadIdentity.ClientID,
				func(context.Context) (string, error) { return access.identityToken() },
				&azidentity.ClientAssertionCredentialOptions{ClientOptions: options, DisableInstanceDiscovery: true})
		}
	}
	return nil, errForeignEndpoint
}

// entraCode matches the error code of a failed Entra ID authentication.
var entraCode = regexp.MustCompile(`AADSTS\d+`)

func (azure) statusOf(err error) (int, string) {
	if response, ok := errors.AsType[*azcore.ResponseError](err); ok {
		return response.StatusCode, response.ErrorCode
	}
	if creds, ok := errors.AsType[*azidentity.AuthenticationFailedError](err); ok && creds.RawResponse != nil {
		return http.StatusUnauthorized, entraCode.FindString(creds.Error())
	}
	return 0, ""
}

func (a azure) stat(ctx context.Context, key string) (*ObjectInfo, error) {
	info, err := a.container.NewBlobClient(key).GetProperties(ctx, nil)
	if err != nil {
		return nil, err
	}
	found := map[string]string{}
	for name, value := range info.Metadata {
		found[strings.ReplaceAll(name, "_", "-")] = valueOf(value)
	}
	return &ObjectInfo{
		OwnerMetadata: parseOwner(found), Bytes: valueOf(info.ContentLength), Modified: valueOf(info.LastModified),
		version: string(valueOf(info.ETag)),
	}, nil
}

func (a azure) write(ctx context.Context, o newObject) error {
	options := &blockblob.UploadStreamOptions{
		BlockSize: int64(o.partBytes), Concurrency: uploads + 1, Metadata: map[string]*string{}, AccessConditions: ifUnchanged(o.over),
	}
	for name, value := range metadata(o.owner) {
		options.Metadata[strings.ReplaceAll(name, "-", "_")] = &value // Azure allows no hyphens
	}
	_, err := a.container.NewBlockBlobClient(o.key).UploadStream(ctx, o.data, options)
	return err
}

// ifUnchanged returns the precondition that the blob still has this ETag, or for nil that it does not exist.
func ifUnchanged(stored *ObjectInfo) *blob.AccessConditions {
	condition := &blob.ModifiedAccessConditions{IfNoneMatch: new(azcore.ETagAny)}
	if stored != nil {
		condition = &blob.ModifiedAccessConditions{IfMatch: new(azcore.ETag(stored.version))}
	}
	return &blob.AccessConditions{ModifiedAccessConditions: condition}
}

func (a azure) read(ctx context.Context, key, hiddenVersion string) (_ io.ReadCloser, err error) {
	object := a.container.NewBlobClient(key)
	if hiddenVersion != "" {
		if object, err = object.WithVersionID(hiddenVersion); err != nil {
			return nil, err
		}
	}
	response, err := object.DownloadStream(ctx, nil)
	if err != nil {
		return nil, err
	}
	return response.NewRetryReader(ctx, &blob.RetryReaderOptions{MaxRetries: reconnects}), nil
}

func (a azure) remove(ctx context.Context, key string, only *ObjectInfo) error {
	var options blob.DeleteOptions
	if only != nil {
		options.AccessConditions = ifUnchanged(only)
	}
	_, err := a.container.NewBlobClient(key).Delete(ctx, &options)
	return err
}

func (a azure) scan(ctx context.Context, l Listing, found func(Object) bool) error {
	var marker *string
	for {
		page, next, err := a.listPage(ctx, l, marker)
		if status, _ := a.statusOf(err); l.Hidden && marker == nil && (status == http.StatusBadRequest || status == http.StatusConflict) {
			l.Hidden = false // some kinds of accounts have no versions
			continue
		}
		if err != nil || slices.ContainsFunc(page, func(o Object) bool { return !found(o) }) || valueOf(next) == "" {
			return err
		}
		marker = next
	}
}

// listPage returns one page of a listing, which may be empty although more follow.
func (a azure) listPage(ctx context.Context, l Listing, marker *string) (page []Object, next *string, err error) {
	options := container.ListBlobsFlatOptions{Prefix: &l.Prefix, Marker: marker, Include: container.ListBlobsInclude{Versions: l.Hidden}}
	if l.PageSize > 0 {
		options.MaxResults = new(int32(l.PageSize))
	}
	if !l.Shallow {
		if l.After > l.Prefix && marker == nil {
			options.StartFrom = &l.After
		}
		response, err := a.container.NewListBlobsFlatPager(&options).NextPage(ctx)
		return objectsOf(valueOf(response.Segment).BlobItems, l), response.NextMarker, err
	}
	response, err := a.container.NewListBlobsHierarchyPager("/", new(container.ListBlobsHierarchyOptions(options))).NextPage(ctx)
	for _, folder := range valueOf(response.Segment).BlobPrefixes {
		page = append(page, Object{Name: valueOf(folder.Name)})
	}
	return append(page, objectsOf(valueOf(response.Segment).BlobItems, l)...), response.NextMarker, err
}

func objectsOf(blobs []*container.BlobItem, l Listing) (all []Object) {
	for _, b := range blobs {
		info := valueOf(b.Properties)
		if valueOf(info.ResourceType) == "directory" { // of an account with a hierarchical namespace
			continue
		}
		o := Object{Name: valueOf(b.Name), Bytes: valueOf(info.ContentLength), Modified: valueOf(info.LastModified)}
		o.MayBeCold = valueOf(info.AccessTier) == blob.AccessTierArchive
		if l.Hidden && !valueOf(b.IsCurrentVersion) {
			o.HiddenVersion = valueOf(b.VersionID)
		}
		all = append(all, o)
	}
	return all
}

func valueOf[T any](optional *T) (zero T) { return ptr.Deref(optional, zero) }
